// Workers that are slow to hear, so that a test can act before they have begun.

/** Keeps back all that the page sends to its workers. The function that it returns delivers it. */
export async function holdMessagesToWorkers(page) {
  const deliver = await page.evaluateHandle(() => {
    const [post, held] = [Worker.prototype.postMessage, []];
    Worker.prototype.postMessage = function (...given) {
      held.push(() => post.apply(this, given));
    };
    return () => {
      Worker.prototype.postMessage = post;
      held.forEach((send) => send());
    };
  });
  return () => deliver.evaluate((send) => send());
}
