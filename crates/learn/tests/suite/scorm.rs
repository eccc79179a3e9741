//! What goes into a SCORM package. `tests/browser/course.test.mjs` plays one.

use faultline_learn::lesson::Lesson;
use faultline_learn::scorm::{Files, LIST, PackError, pack_with_pass_mark};
use serde_json::json;
use std::io::{Cursor, read_to_string};
use zip::ZipArchive;

const IMAGE: &str = "static/lessons/größe 1.png";
const LESSON: &str = "+++\ntitle = \"R + W > N & <more>\"\nabout = \"Why?\"\n+++\n![A ring](<größe 1.png>)\n";

/// A site as it was built, to which a teacher has added a lesson and an exam.
fn site() -> Files {
    let built = [
        ("boot.js", ""),
        ("embed.html", "<html lang=\"en\"><script src=\"boot.js\"></script>"),
        ("index.html", "<html>\n<script src=\"afterwards.js\"></script>\n"),
        ("scorm.js", "LMSInitialize"),
        ("serve.py", ""),
        ("static/lessons/cost.md", ""),
        ("static/lessons/index.json", r#"[{"file":"cost.md"},{"file":"exam.md"},{"file":"ours.md"}]"#),
    ];
    let list = format!("const SITE={};\n", json!({ "files": built.map(|(path, _)| [path]) }));
    let added = ["static/lessons/exam.md", "static/lessons/ours.md", IMAGE].map(|path| (path, ""));
    let all = built.into_iter().chain(added).chain([(LIST, list.as_str())]);
    all.map(|(path, text)| (path.to_string(), text.into())).collect()
}

fn packed(name: &str, site: Files) -> Result<Vec<u8>, PackError> {
    pack_with_pass_mark(name, &Lesson::parse(LESSON).expect("it is a lesson"), site, None)
}

#[test]
fn a_package_lists_what_it_has_and_has_no_other_lesson_of_the_teacher() {
    let mut zip = ZipArchive::new(Cursor::new(packed("ours", site()).expect("packed"))).expect("a zip");
    let mut text = |path: &str| read_to_string(zip.by_name(path).ok()?).ok();
    let manifest = text("imsmanifest.xml").expect("it stands at the root");
    for part in ["<title>R + W &gt; N &amp; &lt;more&gt;</title>", "lessons/gr%C3%B6%C3%9Fe%201.png"] {
        assert!(manifest.contains(part), "{part} is not in {manifest}");
    }
    assert_eq!(text("static/lessons/index.json").as_deref(), Some(r#"[{"file":"cost.md"}]"#));
    assert_eq!(text("index.html").as_deref(), Some("<html>\n"), "it installs nothing");
    for left_out in ["static/lessons/exam.md", "serve.py", LIST] {
        assert_eq!(text(left_out), None, "{left_out}");
    }
}

#[test]
fn a_site_may_lack_a_lesson_but_no_script() {
    let without = |path: &str| packed("ours", site().into_iter().filter(|(own, _)| own != path).collect());
    assert!(without("static/lessons/cost.md").is_ok());
    for path in ["boot.js", LIST] {
        assert!(matches!(without(path), Err(PackError::Site(named)) if named == path), "{path}");
    }
    assert!(matches!(without(IMAGE), Err(PackError::Missing(file)) if file == "größe 1.png"));
    assert!(matches!(packed("a\"b", site()), Err(PackError::Name(_))));
}
