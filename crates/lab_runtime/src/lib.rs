//! Runs one start of one node's JavaScript program, in an interpreter of its own (QuickJS).
//!
//! An [`Interpreter`] takes an [`Input`], runs the program until no promise job is left, and returns the [`Effect`]s that the
//! program asked for. It has no network, files or clock of its own, so its results depend only on its inputs.
//!
//! `interface.js` is what a program sees (`docs/labs.md`), and `host` has the functions behind it. `errors` turns
//! exceptions and exceeded [limits](Limit) into a [`ProgramError`].

mod errors;
mod host;
mod math;

pub use errors::{Limit, ProgramError};

use host::Host;
use rquickjs::context::{EvalOptions, intrinsic};
use rquickjs::{Context, Ctx, Function, Object, Persistent, Runtime};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The name of the program's file in stack traces.
const PROGRAM: &str = "program.js";
/// QuickJS polls its interrupt handler after this many calls and loop iterations.
const STEPS_PER_POLL: u64 = 10_000;

/// A disk's keys, with their values as JSON.
pub type Disk = BTreeMap<Rc<str>, Rc<str>>;

/// What a node knows when it starts.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    pub id: String,
    pub ids: Vec<String>,
    pub neighbours: Vec<String>,
    /// How often the node has started before.
    pub restarts: u32,
    /// The seed of `Math.random`.
    pub seed: u64,
    pub disk: Disk,
    /// Whether each message gets the line that sent it. That is slow.
    pub has_lines: bool,
}

/// The readings of a node's clocks.
#[derive(Clone, Copy, Debug, Default)]
pub struct Clocks {
    pub uptime_ns: u64,
    /// Milliseconds since 1970.
    pub wall_ms: f64,
}

/// A message's body, and its place in a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// The body's `type`.
    pub kind: Rc<str>,
    /// The body as JSON.
    pub body: Rc<str>,
    pub role: Role,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The sender expects no reply.
    OneWay,
    /// The sender waits for a reply with this number, which is not 0.
    Call(u64),
    Reply(u64),
}

/// What makes a program run.
#[derive(Clone, Copy, Debug)]
pub enum Input<'a> {
    /// Runs this source from its top. It has to be the first input.
    Start(&'a str),
    Message {
        src: &'a str,
        envelope: &'a Envelope,
    },
    /// The timer or the sync with this id has ended.
    Wake(i32),
}

#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    Send {
        dest: String,
        envelope: Envelope,
        line: Option<u32>,
    },
    Timer {
        id: i32,
        ms: f64,
    },
    /// Sets a key of the disk, or deletes it.
    Write {
        key: Rc<str>,
        value: Option<Rc<str>>,
    },
    Sync {
        id: i32,
    },
    Log(String),
}

/// The functions of `interface.js` by which inputs enter.
struct Entries {
    start: Persistent<Function<'static>>,
    receive: Persistent<Function<'static>>,
    wake: Persistent<Function<'static>>,
    show: Persistent<Function<'static>>,
}

/// One start of one node. It must not be used after it has returned an error.
pub struct Interpreter {
    // Values have to be dropped before their context.
    entries: Entries,
    host: Rc<RefCell<Host>>,
    context: Context,
}

impl Interpreter {
    pub fn new(setup: Setup) -> Result<Interpreter, ProgramError> {
        use intrinsic::{Date, Eval, Json, MapSet, Promise, Proxy, RegExp, RegExpCompiler, TypedArrays};
        let create = || {
            let runtime = Runtime::new()?;
            // `WeakRef` would show when garbage is collected.
            let context = Context::custom::<(
                Date,
                Eval,
                RegExpCompiler,
                RegExp,
                Json,
                Proxy,
                MapSet,
                TypedArrays,
                Promise,
            )>(&runtime)?;
            let host = Rc::new(RefCell::new(Host::new(setup)));
            errors::watch(&runtime, &host);
            let entries = context.with(|ctx| {
                let install: Function = evaluate(&ctx, "interface.js", include_str!("interface.js"))?;
                let entries: Object = install.call((host::functions(&ctx, &host)?,))?;
                let entry =
                    |name: &str| entries.get(name).map(|entry: Function| Persistent::save(&ctx, entry));
                rquickjs::Result::Ok(Entries {
                    start: entry("start")?,
                    receive: entry("receive")?,
                    wake: entry("wake")?,
                    show: entry("show")?,
                })
            })?;
            rquickjs::Result::Ok(Interpreter { entries, host, context })
        };
        create().map_err(|_| ProgramError::Limit { limit: Limit::Memory, line: None })
    }

    /// Runs the program for one input. Its effects are added to `effects`, also those before an error.
    pub fn run(&self, input: Input, clocks: Clocks, effects: &mut Vec<Effect>) -> Result<(), ProgramError> {
        self.host.borrow_mut().begin(clocks);
        let result = self.context.with(|ctx| {
            let entered = self
                .enter(&ctx, input)
                .and_then(|()| ctx.drain_jobs().or_else(|job| Err(ctx.throw(job.into_value(&ctx)?))));
            errors::outcome(&ctx, &self.host, entered)
        });
        effects.append(&mut self.host.borrow_mut().effects);
        // Without room even for an error, QuickJS throws `null`.
        let is_full =
            || self.context.runtime().memory_usage().malloc_size as u64 > Limit::Memory.most() / 100 * 99;
        match result {
            Err(ProgramError::Exception { .. }) if is_full() => {
                Err(ProgramError::Limit { limit: Limit::Memory, line: None })
            }
            result => result,
        }
    }

    fn enter(&self, ctx: &Ctx, input: Input) -> rquickjs::Result<()> {
        let entry = |saved: &Persistent<Function<'static>>| saved.clone().restore(ctx);
        match input {
            Input::Start(source) => {
                // Each start compiles these again, so a program gets only those that it names.
                for (name, script) in [("Date", include_str!("date.js")), ("Math", include_str!("math.js"))] {
                    match source.contains(name) {
                        true => evaluate::<Function>(ctx, "interface.js", script)?
                            .call::<_, ()>((host::builtins(ctx, &self.host)?,))?,
                        false => ctx.globals().remove(name)?,
                    }
                }
                let source = source.strip_prefix("#!").map_or(source.to_string(), |rest| format!("//{rest}"));
                let main: Function = evaluate(ctx, PROGRAM, &format!("(async function () {{{source}\n}})"))?;
                entry(&self.entries.start)?.call((main,))
            }
            Input::Message { src, envelope } => {
                let (call, reply) = match envelope.role {
                    Role::OneWay => (0, 0),
                    Role::Call(call) => (call, 0),
                    Role::Reply(call) => (0, call),
                };
                entry(&self.entries.receive)?.call((src, &*envelope.body, call as f64, reply as f64))
            }
            Input::Wake(id) => entry(&self.entries.wake)?.call((id,)),
        }
    }

    /// Returns the values of `node.show` as JSON, or `None` if there are none. The program's function may change its own
    /// variables, so the run must not go on afterwards.
    pub fn shown(&self, clocks: Clocks) -> Option<String> {
        self.host.borrow_mut().begin(clocks);
        self.context.with(|ctx| {
            let shown = self.entries.show.clone().restore(&ctx).and_then(|show| show.call(()));
            errors::outcome(&ctx, &self.host, shown).ok()?
        })
    }

    /// Returns the calls and loop iterations so far, rounded down to 10,000.
    pub fn steps(&self) -> u64 {
        self.host.borrow().polls * STEPS_PER_POLL
    }
}

fn evaluate<'js, V: rquickjs::FromJs<'js>>(ctx: &Ctx<'js>, name: &str, source: &str) -> rquickjs::Result<V> {
    let mut options = EvalOptions::default();
    options.filename = Some(name.to_string());
    ctx.eval_with_options(source, options)
}
