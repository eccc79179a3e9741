// Makes `Math` give the same results everywhere.

/** @param {{random: () => number, names: string[], compute: (name: string, x: number, y: number) => number}} host */
({ random, names, compute }) => {
  for (const name of names) {
    Reflect.set(Math, name, (/** @type {unknown} */ x, /** @type {unknown} */ y) => compute(name, Number(x), Number(y)));
  }
  Math.hypot = (...values) => values.reduce((length, value) => compute("hypot", length, Number(value)), 0);
  Math.random = random;
};
