// A stand-in for Moodle's side of SCORM 1.2, after how mod/scorm/datamodels/scorm_12.js and request.js behave.

/**
 * Runs in the page of the course. `window.moodle.stored` is what its server has; while `window.moodle.isDown`, posts are lost.
 *
 * @param {Record<string, string>} given The values that the attempt begins with.
 */
export function installMoodle(given) {
  const values = { ...given };
  const posted = { ...given };
  const moodle = { stored: { ...given }, isDown: false };
  const post = () => {
    // Only what has changed, and it counts as sent before anything is known of its fate.
    const changed = Object.entries(values).filter(([name, value]) => posted[name] !== value);
    Object.assign(posted, values);
    if (!moodle.isDown) Object.assign(moodle.stored, Object.fromEntries(changed));
    // A beacon has no answer.
    return "true";
  };
  const API = {
    LMSInitialize: () => "true",
    LMSGetValue: (name) => values[name] ?? "",
    LMSSetValue(name, value) {
      if (name === "cmi.suspend_data" && value.length > 4_096) return "false";
      // Scores are numbers there: "75.0" is no change from "75".
      values[name] = name.startsWith("cmi.core.score.") ? Number(value) : value;
      return "true";
    },
    LMSCommit: post,
    LMSFinish: post,
  };
  Object.assign(window, { API, moodle });
}
