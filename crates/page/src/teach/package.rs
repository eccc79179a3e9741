//! Exports a lesson or plan as a SCORM package, built from the host's files and the teacher's.

use crate::download::download_bytes;
use crate::site;
use faultline_learn::lesson::Lesson;
use faultline_learn::plan::Plan;
use faultline_learn::scorm::{self, Files};
use faultline_texts::text;

/// Downloads a lesson as a SCORM package. `own` holds the teacher's files by site path. The error is a
/// message for the user.
pub async fn save(name: &str, mut own: Files, pass_mark: Option<u8>) -> Result<(), String> {
    let path = scorm::lesson_path(name);
    fetch(&mut own, vec![path.clone(), scorm::LIST.to_string()]).await?;
    let content = |path: &str| own.get(path).ok_or_else(|| text!("page.file-failed", name = path));
    let lesson = Lesson::parse(&faultline_file_kind::decode(content(&path)?).0)
        .map_err(|mistakes| mistakes[0].to_string())?;
    let mut paths = scorm::site_files(content(scorm::LIST)?).map_err(|error| error.to_string())?;
    paths.extend(paths_of(&lesson));
    fetch(&mut own, paths).await?;
    let zip = scorm::pack_with_pass_mark(name, &lesson, own, pass_mark).map_err(|error| error.to_string())?;
    download_bytes(&scorm::file_name(name), &zip).ok_or_else(|| text!("learn.not_saved").to_string())
}

/// Downloads a plan as a SCORM package, built from the host's files. The error is a message for the user.
pub async fn save_plan(plan: &Plan, pass_mark: Option<u8>) -> Result<(), String> {
    let mut files = Files::new();
    fetch(
        &mut files,
        scorm::item_files(plan).map(|(_, path)| path).chain([scorm::LIST.to_string()]).collect(),
    )
    .await?;
    let list = files.get(scorm::LIST).ok_or_else(|| text!("page.file-failed", name = scorm::LIST))?;
    let mut paths = scorm::site_files(list).map_err(|error| error.to_string())?;
    for content in plan.lessons().into_iter().filter_map(|name| files.get(&scorm::lesson_path(name))) {
        paths.extend(Lesson::parse(&faultline_file_kind::decode(content).0).iter().flat_map(paths_of));
    }
    fetch(&mut files, paths).await?;
    let zip = scorm::pack_plan(plan, files, pass_mark).map_err(|error| error.to_string())?;
    download_bytes(&scorm::file_name(&plan.name), &zip).ok_or_else(|| text!("learn.not_saved").to_string())
}

/// The paths of a lesson's images and scenarios.
fn paths_of(lesson: &Lesson) -> Vec<String> {
    let named = lesson.files();
    named
        .images
        .into_iter()
        .map(scorm::image_path)
        .chain(named.scenarios.into_iter().map(scorm::scenario_path))
        .collect()
}

/// Fetches the `paths` that `files` lacks from the host. Packing later reports any that the host lacks too.
async fn fetch(files: &mut Files, mut paths: Vec<String>) -> Result<(), String> {
    paths.retain(|path| !files.contains_key(path));
    let asked: Vec<_> = paths.iter().map(|path| site::bytes(path)).collect();
    for (path, answer) in paths.iter().zip(asked) {
        files.extend(answer.await?.map(|content| (path.clone(), content)));
    }
    Ok(())
}
