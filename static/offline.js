// Keeps the site for use without a network, and offers new versions of it. afterwards.js loads it once the page is up.
//
// Browsers have service workers only over https and on the own computer, and some not in private windows: then nothing is kept.

/** A page that stays open looks for a new version this often, when it is looked at again, in ms. */
const LOOK_AGAIN = 60 * 60 * 1_000;

const notice = document.getElementById("update");
let workers;

// Where storage is blocked, even asking for service workers can fail.
install().catch(() => {});

async function install() {
  workers = navigator.serviceWorker;
  const registration = await workers.register("service-worker.js");
  const keepLanguage = async () => {
    const language = document.documentElement.lang;
    if (language !== "en") (await workers.ready).active.postMessage({ language });
  };
  keepLanguage();
  // A lesson may speak another one, and a new version begins without any.
  addEventListener("faultline-language", keepLanguage);
  workers.addEventListener("controllerchange", keepLanguage);
  const keepEditions = async () => (await workers.ready).active.postMessage({ editions: editionsBegun() });
  keepEditions().catch(() => {});
  workers.addEventListener("controllerchange", keepEditions);
  // One that was installed earlier, and waits until no page is open.
  if (registration.waiting) offer(registration.waiting);
  const follow = (found) =>
    found?.addEventListener("statechange", () => {
      // Without a controller it is the first one, and no update.
      if (found.state === "installed" && workers.controller) offer(found);
    });
  // The browser may have found one while the page loaded. It may also look for none while the old one is busy.
  follow(registration.installing);
  registration.addEventListener("updatefound", () => follow(registration.installing));
  let lookedAt = 0;
  const look = () => {
    if (document.hidden || Date.now() - lookedAt < LOOK_AGAIN) return;
    lookedAt = Date.now();
    // Without a network there is nothing new.
    registration.update().catch(() => {});
    registration.active?.postMessage("keep what is listed");
  };
  if (registration.active) look();
  document.addEventListener("visibilitychange", look);
  addEventListener("online", () => {
    lookedAt = 0;
    look();
  });
}

/** The edition of each question on which this browser has an interview. */
function editionsBegun() {
  return Object.keys(localStorage).flatMap((key) => {
    const question = key.match(/^faultline-interview-(.+)/)?.[1];
    return question ? [`${question}-${localStorage[key].match(/"edition":(\d+)/)?.[1] ?? 1}`] : [];
  });
}

async function offer(worker) {
  const version = await versionOf(worker);
  // This page is of that version already: see below.
  if (version === new URL(document.getElementById("boot").src).searchParams.get("v")) return worker.postMessage("take over");
  notice.hidden = false;
  document.getElementById("update-later").onclick = () => (notice.hidden = true);
  document.getElementById("update-reload").onclick = async () => {
    notice.hidden = true;
    await runIsInAddress();
    if (!version) {
      workers.addEventListener("controllerchange", () => location.reload(), { once: true });
      return worker.postMessage("take over");
    }
    // It takes over once the new page is up: a page that is asked for while workers change may never come. Until then, the
    // old one too gives whoever asks for a version files of that version. boot.js takes it out of the address again.
    const address = new URL(location.href);
    address.searchParams.set("v", version);
    location.replace(address);
  };
}

/** Nothing if it does not say so: a host may have gone back to a release whose workers were never asked. */
function versionOf(worker) {
  const { port1, port2 } = new MessageChannel();
  worker.postMessage("which version", [port2]);
  return new Promise((resolve) => {
    port1.onmessage = ({ data }) => resolve(data);
    setTimeout(resolve, 2_000);
  });
}

/** The playground puts its run into the address, and says so: reloading opens it again. */
function runIsInAddress() {
  return new Promise((resolve) => {
    addEventListener("faultline-left", resolve, { once: true });
    const hasNoRun = dispatchEvent(new Event("faultline-leave", { cancelable: true }));
    // Nor is a page waited for that no longer answers.
    setTimeout(resolve, hasNoRun ? 0 : 2_000);
  });
}
