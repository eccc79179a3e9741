// Gives `Date` the node's wall clock, and UTC as its time zone.

/** @param {{now: () => number}} host */
({ now }) => {
  const { parse, prototype, UTC } = Date;
  const Real = Date;
  const HAS_ZONE = /^[+-]?\d+(-\d\d){0,2}$|Z$|GMT|UTC|:\d\d(\.\d+)? ?[+-]\d\d:?\d\d$/;

  /** @param {unknown} value */
  function parseAsUtc(value) {
    const text = String(value).trim();
    return parse(HAS_ZONE.test(text) ? text : `${text}${/\dT\d/.test(text) ? "Z" : " UTC"}`);
  }

  /** @param {unknown[]} values */
  function Simulated(...values) {
    if (!new.target) return new Real(now()).toUTCString();
    const [first] = values;
    const one = typeof first === "string" ? parseAsUtc(first) : first;
    const time = values.length === 0 ? now() : values.length === 1 ? one : Reflect.apply(UTC, null, values);
    return Reflect.construct(Real, [time], new.target);
  }

  for (const name of Object.getOwnPropertyNames(prototype)) {
    if (/^[gs]etUTC/.test(name)) Reflect.set(prototype, name.replace("UTC", ""), Reflect.get(prototype, name));
    else if (/^to(Locale)?(Date|Time)?String$/.test(name)) Reflect.set(prototype, name, prototype.toUTCString);
    else if (/^[gs]etYear$/.test(name)) Reflect.deleteProperty(prototype, name);
  }
  Object.assign(prototype, { constructor: Simulated, getTimezoneOffset: () => 0 });
  Reflect.set(globalThis, "Date", Object.assign(Simulated, { prototype, UTC, now, parse: parseAsUtc }));
};
