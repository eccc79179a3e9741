//! A lesson saved as a SCORM package, made of the host's files and those that the teacher gave.

use crate::download::download_bytes;
use crate::site;
use faultline_learn::lesson::Lesson;
use faultline_learn::scorm::{self, Files};
use faultline_texts::text;

/// `own` has the files that were given for the lesson, by their paths in a site. The error is for users.
pub async fn save(name: &str, mut own: Files, pass_mark: Option<u8>) -> Result<(), String> {
    let path = scorm::lesson_path(name);
    fetch(&mut own, vec![path.clone(), scorm::LIST.to_string()]).await?;
    let content = |path: &str| own.get(path).ok_or_else(|| text!("page.file-failed", name = path));
    let lesson = Lesson::parse(&String::from_utf8_lossy(content(&path)?))
        .map_err(|mistakes| mistakes[0].to_string())?;
    let mut paths = scorm::site_files(content(scorm::LIST)?).map_err(|error| error.to_string())?;
    let named = lesson.files();
    paths.extend(named.images.into_iter().map(scorm::image_path));
    paths.extend(named.scenarios.into_iter().map(scorm::scenario_path));
    fetch(&mut own, paths).await?;
    let zip = scorm::pack_with_pass_mark(name, &lesson, own, pass_mark).map_err(|error| error.to_string())?;
    download_bytes(&scorm::file_name(name), &zip).ok_or_else(|| text!("learn.not_saved").to_string())
}

/// Adds the host's files that are not there yet. Packing names those that the host lacks.
async fn fetch(files: &mut Files, mut paths: Vec<String>) -> Result<(), String> {
    paths.retain(|path| !files.contains_key(path));
    let asked: Vec<_> = paths.iter().map(|path| site::bytes(path)).collect();
    for (path, answer) in paths.iter().zip(asked) {
        files.extend(answer.await?.map(|content| (path.clone(), content)));
    }
    Ok(())
}
