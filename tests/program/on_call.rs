//! On the command line: incidents.

use faultline_on_call::bundled::INCIDENTS;
use std::process::Command;

#[test]
fn the_command_line_tells_the_answer_only_when_asked() {
    let run = |words: &str| {
        let output = Command::new(env!("CARGO_BIN_EXE_faultline"))
            .arg("on-call")
            .args(words.split(' '))
            .output()
            .unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    assert_eq!(run("list").1.lines().count(), INCIDENTS.len());
    let (_, looked) = run("show the-shop --look service-3");
    assert!(looked.contains("Process uptime") && !looked.contains("was paused"), "{looked}");
    assert!(run("show the-shop --answer").1.contains("service-3 was paused"));
    for (words, code) in
        [("check the-shop --seeds 1", 0), ("check the-shoe", 2), ("show the-shop --look nobody", 2)]
    {
        assert_eq!(run(words).0, code, "exit code of {words}");
    }
}
