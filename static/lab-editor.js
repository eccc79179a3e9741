// The element <lab-editor>: CodeMirror, for a node's program (crates/page/src/lab/view.rs).
//
// It lives in a shadow root, where its style sheets need no exception in the content security policy.
//
// | attribute | meaning |
// |---|---|
// | source, revision | The text. It is taken at first and when the revision changes. |
// | own | The student's program, while a shared one is shown. The editor is then read-only, and later undoes back to it. |
// | problem, reveal | A line's number, then a message to show there, or a counter that puts the cursor there. |
//
// It sends `change` after an edit, and `submit` for Ctrl+Enter.

import { autocompletion, closeBrackets, closeBracketsKeymap, completeFromList, ifNotIn, snippetCompletion } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab, isolateHistory, undo } from "@codemirror/commands";
import { javascript, javascriptLanguage } from "@codemirror/lang-javascript";
import { HighlightStyle, bracketMatching, indentOnInput, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { Annotation, Compartment, EditorState } from "@codemirror/state";
import { EditorView, highlightActiveLine, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";

/** @type {Record<string, string[]>} What follows each object's dot. The names in `#{…}` are fields to fill in. */
const MEMBERS = {
  node: ["id", "ids", "neighbours", 'on("#{type}", async (body, src) => {\n\t#{}\n})', "send(#{dest}, #{body})", "rpc(#{dest}, #{body})", "show(() => ({ #{} }))"],
  disk: ["get(#{key})", "set(#{key}, #{value})", "delete(#{key})", "keys()", "sync()"],
  console: ["log(#{})"],
  Date: ["now()"],
  performance: ["now()"],
  Math: ["random()", "floor(#{})", "min(#{})", "max(#{})"],
};
const GLOBALS = ["sleep(#{ms})", "setTimeout(#{action}, #{ms})", "setInterval(#{action}, #{ms})", "clearTimeout(#{})", "clearInterval(#{})", "RpcError(#{code}, #{text})"];

/** @param {string} template */
function completion(template) {
  const [label] = template.split("(");
  const detail = template.slice(label.length).replace(/#\{(\w*)\}/g, "$1").replace(/\s+/g, " ");
  return snippetCompletion(template, { label, detail, type: detail ? "function" : "variable" });
}

const globals = completeFromList([...Object.keys(MEMBERS), ...GLOBALS].map(completion));

/** @param {import("@codemirror/autocomplete").CompletionContext} context */
function complete(context) {
  const typed = context.matchBefore(/\w*\.\w*/);
  if (!typed) return globals(context);
  const [object] = typed.text.split(".");
  if (!Object.hasOwn(MEMBERS, object)) return null;
  return { from: typed.from + object.length + 1, options: MEMBERS[object].map(completion), validFor: /^\w*$/ };
}

const LOOK = [
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.keyword, color: "var(--k3-ink)" },
      { tag: [tags.string, tags.regexp], color: "var(--k2-ink)" },
      { tag: [tags.number, tags.bool, tags.null], color: "var(--k1-ink)" },
      { tag: [tags.function(tags.variableName), tags.function(tags.propertyName)], color: "var(--k0-ink)" },
      { tag: tags.comment, color: "var(--ink3)", fontStyle: "italic" },
    ]),
  ),
  EditorView.theme({
    "&": { height: "100%", color: "var(--ink)", background: "var(--panel)" },
    "&.cm-focused": { outline: "2px solid var(--edge)", outlineOffset: "-2px" },
    ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.55" },
    ".cm-content": { caretColor: "var(--ink)" },
    ".cm-gutters": { color: "var(--ink3)", background: "var(--panel)", border: "0" },
    ".cm-activeLine": { background: "color-mix(in srgb, var(--k0) 8%, transparent)" },
    ".cm-tooltip": { maxWidth: "min(32rem, 90vw)", background: "var(--raised)", border: "1px solid var(--edge)" },
    ".cm-tooltip-autocomplete ul li[aria-selected]": { color: "var(--bg)", background: "var(--ink)" },
  }),
];

/** Marks a change that the page has made, and so need not hear of. */
const fromPage = Annotation.define();

class LabEditor extends HTMLElement {
  static observedAttributes = ["revision", "own", "problem", "reveal"];
  /** @type {EditorView | undefined} */
  #view;
  #lock = new Compartment();

  get value() {
    return this.#view?.state.doc.toString() ?? "";
  }

  undo() {
    if (this.#view) undo(this.#view);
  }

  connectedCallback() {
    // The page sets the attributes one at a time.
    queueMicrotask(() => this.shadowRoot || this.#create());
  }

  disconnectedCallback() {
    queueMicrotask(() => this.isConnected || this.#view?.destroy());
  }

  /** @param {string} name */
  attributeChangedCallback(name) {
    if (this.#view) queueMicrotask(() => this.#follow(name));
  }

  #create() {
    const root = this.attachShadow({ mode: "open" });
    const tell = (/** @type {string} */ type) => this.dispatchEvent(new Event(type, { bubbles: true }));
    const keys = [{ key: "Mod-Enter", run: () => tell("submit") }, ...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap, indentWithTab];
    const extensions = [
      [lineNumbers(), lintGutter(), highlightActiveLine(), highlightSpecialChars(), LOOK],
      [history(), indentOnInput(), bracketMatching(), closeBrackets(), autocompletion({ icons: false }), keymap.of(keys)],
      [javascript(), javascriptLanguage.data.of({ autocomplete: ifNotIn(["String", "LineComment", "BlockComment"], complete) })],
      EditorView.contentAttributes.of({ "aria-label": this.getAttribute("label") ?? "", tabindex: "0" }),
      EditorView.updateListener.of(({ transactions }) => transactions.some((one) => one.docChanged && !one.annotation(fromPage)) && tell("change")),
      this.#lock.of([]),
    ];
    this.#view = new EditorView({ root, parent: root, doc: this.getAttribute("own") ?? this.getAttribute("source") ?? "", extensions });
    for (const name of ["revision", "own", "problem"]) this.#follow(name);
    // These are not for the page's shortcuts, nor files for it to open.
    for (const type of ["keydown", "drop"]) this.addEventListener(type, (event) => event.stopPropagation());
  }

  /** @param {string} name */
  #follow(name) {
    const view = this.#view;
    if (!view) return;
    const { doc } = view.state;
    const [, number, rest] = /^(\d+) (.*)/s.exec(this.getAttribute(name) ?? "") ?? [];
    const line = Number(number) > 0 ? doc.line(Math.min(Number(number), doc.lines)) : undefined;
    const source = this.getAttribute("source") ?? "";
    if (name === "revision" && source !== this.value) {
      view.dispatch({ changes: { from: 0, to: doc.length, insert: source }, annotations: [fromPage.of(true), isolateHistory.of("full")] });
    } else if (name === "own") {
      view.dispatch({ effects: this.#lock.reconfigure(EditorState.readOnly.of(this.hasAttribute("own"))) });
    } else if (name === "problem") {
      view.dispatch(setDiagnostics(view.state, line ? [{ from: line.from, to: line.to, severity: "error", message: rest }] : []));
    } else if (name === "reveal" && line) {
      view.dispatch({ selection: { anchor: line.to }, effects: EditorView.scrollIntoView(line.from, { y: "center" }) });
      view.focus();
    }
  }
}

customElements.define("lab-editor", LabEditor);
