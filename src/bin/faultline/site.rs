//! The site that is embedded in the program. `play` serves it, and `site` writes it out for a host.
//!
//! `build.rs` embeds it during `cargo install --git`, and `cargo xtask package` does so for a download. A
//! developer's build embeds none, and uses the checkout's `dist/`.

use super::error::CommandError;
use super::output::{self, print};
use clap::Args;
use faultline_plain::{Generated, SITEMAP, Site};
use serde_json::json;
use site_server::Server;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Cursor, Read};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use zip::ZipArchive;

#[cfg(site_inside)]
const INSIDE: Option<&[u8]> = Some(include_bytes!(env!("FAULTLINE_SITE_ZIP")));
#[cfg(not(site_inside))]
const INSIDE: Option<&[u8]> = None;

/// Maximum total size of a site that is read from a folder, in bytes.
const BYTES_MAX: u64 = 512 << 20;

/// File contents, keyed by URL path.
pub type Files = BTreeMap<String, Vec<u8>>;

#[derive(Args)]
pub struct PlayOptions {
    /// The port on 127.0.0.1; 0 takes any free one. A browser keeps separate progress for each port
    #[arg(long, value_name = "N", default_value_t = 8080)]
    port: u16,
    /// Opens the page in the browser
    #[arg(long)]
    open: bool,
    /// Serves this folder, written by `faultline site`, in place of the program's own site
    #[arg(long, value_name = "DIR")]
    site: Option<PathBuf>,
    /// Prints the address as one line of JSON
    #[arg(long)]
    json: bool,
}

#[derive(Args)]
pub struct SiteOptions {
    /// A new or empty folder; with --refresh, the folder of a site
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Writes only the plain pages again, in a site whose lessons or plans you have changed
    #[arg(long)]
    refresh: bool,
    /// Adds and lists the lessons, labs, levels and plans in this folder, with their scenarios and images
    #[arg(long, value_name = "DIR")]
    add: Option<PathBuf>,
    /// The address at which the site will be, for a sitemap, canonical links and link previews
    #[arg(long, value_name = "URL")]
    address: Option<String>,
    /// Prints the names of the files as JSON
    #[arg(long)]
    json: bool,
}

enum Source {
    Inside(Files),
    Folder(PathBuf),
}

impl Source {
    fn read(&self, name: &str) -> Option<Vec<u8>> {
        match self {
            Source::Inside(files) => files.get(name).cloned(),
            Source::Folder(folder) => fs::read(folder.join(name)).ok(),
        }
    }
}

pub fn play(options: &PlayOptions) -> Result<ExitCode, CommandError> {
    let source = source(options.site.as_deref())?;
    // A folder is read at each request, so that an author sees a change at the next reload.
    let read = move |name: &str| {
        Site::new(&|name| source.read(name)).generate_file(name).or_else(|| source.read(name))
    };
    let server = Server::listen(Box::new(read), options.port)
        .map_err(|error| CommandError::Site(error.to_string()))?;
    let greeting_line =
        if options.json { json!({ "url": server.is_ready() }).to_string() } else { server.greeting() };
    print(&format!("{greeting_line}\n"))?;
    server.serve(options.open)
}

pub fn write(
    SiteOptions { folder, refresh, add, address, json }: &SiteOptions,
) -> Result<ExitCode, CommandError> {
    let shown = folder.display();
    if !refresh && fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(CommandError::Site(format!(
            "{shown} is not empty, and your own lessons may be listed there; name a new folder, or add --refresh to update its plain pages"
        )));
    }
    if *refresh && !is_site(folder) {
        return Err(CommandError::Site(format!(
            "{shown} has no site to refresh; `faultline site DIR` writes one into a new folder"
        )));
    }
    let mut built = files(refresh.then_some(folder))?;
    let added =
        add.as_deref().map(|own| super::own_content::files(own, &built)).transpose()?.unwrap_or_default();
    built.extend(added.clone());
    let read = |name: &str| built.get(name).cloned();
    let site = match address {
        Some(address) => {
            Site::new(&read).at(address).map_err(|why| CommandError::Site(format!("--address: {why}")))?
        }
        None => Site::new(&read),
    };
    let generated = site.generate();
    generated.problems.iter().for_each(|problem| eprintln!("not written: {problem}"));
    note_unlisted_lessons(&built, &generated);
    let mut files = if *refresh { added } else { built.clone() };
    files.extend(generated.files);
    let former = Site::new(&|name| fs::read(folder.join(name)).ok()).generated_before();
    if address.is_none() && former.iter().any(|name| name == SITEMAP) {
        eprintln!(
            "note: {SITEMAP} and the canonical links were removed; to keep them, repeat the command with --address URL"
        );
    }
    for path in former.iter().filter(|name| !files.contains_key(*name)).map(|name| folder.join(name)) {
        // Its owner may have deleted it already.
        let _ = fs::remove_file(path);
    }
    // Without it, GitHub Pages runs Jekyll over the lessons.
    files.insert(".nojekyll".to_string(), Vec::new());
    for (name, content) in &files {
        let path = folder.join(name);
        let written =
            fs::create_dir_all(path.parent().unwrap_or(folder)).and_then(|()| fs::write(&path, content));
        written.map_err(|error| CommandError::Unwritable { path, error })?;
    }
    if *json {
        output::print_json(
            &json!({ "folder": shown.to_string(), "files": files.keys().collect::<Vec<_>>() }),
        )?;
    } else {
        print(&format!(
            "The site is in {shown}. Copy it to any static host, or try it:\n  faultline play --site {shown}\n"
        ))?;
    }
    Ok(ExitCode::from(u8::from(!generated.problems.is_empty())))
}

/// Prints a note with the lesson files that got neither a page nor an error.
fn note_unlisted_lessons(site: &Files, generated: &Generated) {
    let is_skipped = |name: &&str| {
        let page = format!("learn/{name}.html");
        !generated.files.contains_key(&page)
            && !generated.problems.iter().any(|problem| problem.starts_with(&page))
    };
    let lessons = site.keys().filter_map(|file| file.strip_prefix("static/lessons/")?.strip_suffix(".md"));
    let skipped = Vec::from_iter(lessons.filter(is_skipped)).join(", ");
    if !skipped.is_empty() {
        eprintln!(
            "note: no page for {skipped}; a lesson needs an entry in static/lessons/index.json, and a name such as slow-disk.md"
        );
    }
}

/// Returns the files of the site in `folder`, or of the program's own site, without the generated static HTML
/// pages.
pub fn files(folder: Option<&Path>) -> Result<Files, CommandError> {
    let mut files = match source(folder)? {
        Source::Inside(files) => files,
        Source::Folder(path) => {
            read_folder(&path).map_err(|error| CommandError::Unreadable { path, error })?
        }
    };
    let generated = Site::new(&|name| files.get(name).cloned()).generated_before();
    files.retain(|name, _| !generated.contains(name));
    Ok(files)
}

fn is_site(folder: &Path) -> bool {
    ["index.html", "version.txt"].iter().all(|name| folder.join(name).is_file())
}

fn source(folder: Option<&Path>) -> Result<Source, CommandError> {
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("dist");
    match (folder, INSIDE) {
        (Some(folder), _) if is_site(folder) => Ok(Source::Folder(folder.to_owned())),
        (Some(folder), _) => Err(CommandError::Site(format!(
            "--site: {} is not a Faultline site, which has index.html and version.txt; `faultline site DIR` writes one",
            folder.display()
        ))),
        (None, Some(zip)) => Ok(Source::Inside(unpacked(zip).expect("the build wrote this zip"))),
        (None, None) if is_site(&built) => Ok(Source::Folder(built)),
        (None, None) => {
            let remedy = option_env!("FAULTLINE_NO_PAGE").unwrap_or(
                "install it again with FAULTLINE_WITH_PAGE=yes in the environment, or run `cargo xtask build` in its checkout",
            );
            Err(CommandError::Site(format!("this program was built without the page: {remedy}")))
        }
    }
}

fn unpacked(zip: &[u8]) -> io::Result<Files> {
    let mut archive = ZipArchive::new(Cursor::new(zip))?;
    let mut files = Files::new();
    for at in 0..archive.len() {
        let mut file = archive.by_index(at)?;
        let name = String::from_utf8_lossy(file.name_raw()).into_owned();
        file.read_to_end(files.entry(name).or_default())?;
    }
    Ok(files)
}

/// Reads all files of a site folder, skipping hidden files such as `.git`.
fn read_folder(root: &Path) -> io::Result<Files> {
    let (mut files, mut bytes, mut folders) = (Files::new(), 0, vec![String::new()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') {
                continue;
            }
            if entry.file_type()?.is_dir() {
                folders.push(format!("{folder}{name}/"));
            } else if entry.path().is_file() {
                bytes += fs::metadata(entry.path())?.len();
                if bytes > BYTES_MAX {
                    return Err(io::Error::other(format!("a site may have {} MiB at most", BYTES_MAX >> 20)));
                }
                files.insert(format!("{folder}{name}"), fs::read(entry.path())?);
            }
        }
    }
    Ok(files)
}
