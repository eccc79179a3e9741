//! Writes answers: to standard output, or to the file that an option names. The name `-` means standard output.

use super::unusable::Unusable;
use serde::Serialize;
use serde_json::Value;
use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::Path;

/// Prints to standard output; a reader who has seen enough (`| head`) is no error.
pub fn print(text: &str) -> Result<(), Unusable> {
    write(Path::new("-"), text)
}

/// Prints the one JSON value that `--json` asks for.
pub fn print_json(value: &impl Serialize) -> Result<(), Unusable> {
    print(&json_text(value))
}

/// A value as the text of a JSON file.
pub fn json_text(value: &impl Serialize) -> String {
    serde_json::to_string_pretty(value).expect("an answer is JSON") + "\n"
}

/// Prints the text of a command that also writes `file`. If the file takes standard output, the text goes to standard error.
pub fn print_beside(file: Option<&Path>, text: &str) -> Result<(), Unusable> {
    if file.is_some_and(is_standard) {
        eprint!("{text}");
        return Ok(());
    }
    print(text)
}

/// Whether a path means standard output.
pub fn is_standard(path: &Path) -> bool {
    path.as_os_str() == "-" || path == Path::new("/dev/stdout")
}

/// Refuses a file that cannot be written, before the work begins. `prints_json` says whether `--json` takes standard output.
pub fn check(file: Option<&Path>, prints_json: bool) -> Result<(), Unusable> {
    let Some(path) = file else { return Ok(()) };
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    match is_standard(path) {
        true if prints_json => {
            Err(refused(path, "--json takes standard output already; name a file, or leave --json out"))
        }
        false if path.is_dir() => Err(refused(path, "it is a folder; name a file, or - for standard output")),
        false if folder.is_some_and(|folder| !folder.is_dir()) => {
            Err(refused(path, "its folder does not exist; make the folder first"))
        }
        _ => Ok(()),
    }
}

/// As [`check`], for `--out`, which also refuses named pipes, sockets and devices.
pub fn check_out(file: Option<&Path>, prints_json: bool) -> Result<(), Unusable> {
    check(file, prints_json)?;
    // Scripts say "nowhere" and "to this stream of mine" by these names.
    let streams = ["/dev/null", "/dev/stderr", "/dev/fd", "/proc/self/fd"];
    let is_stream = |path: &Path| is_standard(path) || streams.iter().any(|name| path.starts_with(name));
    file.filter(|path| !is_stream(path)).map_or(Ok(()), check_regular)
}

/// Refuses all but a regular file, a link to one, and a name that is still free.
pub fn check_regular(path: &Path) -> Result<(), Unusable> {
    match path.metadata() {
        _ if is_standard(path) => Err(refused(path, "this file is read again later; name a regular file")),
        Ok(found) if found.is_dir() => Err(refused(path, "it is a folder; name a file")),
        Ok(found) if !found.is_file() => {
            Err(refused(path, "it is a pipe, a socket or a device; name a regular file"))
        }
        _ => Ok(()),
    }
}

/// Refuses a file that the command has read. Only a scenario or lesson may be replaced, and only by its own next version.
pub fn check_not_input(path: &Path) -> Result<(), Unusable> {
    if super::input::was_read(path) {
        return Err(refused(path, "it is this command's input; name another file"));
    }
    Ok(())
}

/// The error for a path that is left as it is.
pub fn refused(path: &Path, why: &str) -> Unusable {
    Unusable::Unwritable { path: path.to_path_buf(), error: io::Error::other(why) }
}

/// Writes a whole file, or standard output for `-`.
pub fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), Unusable> {
    Sink::open(path)?.fill(|out| out.write_all(content.as_ref()))
}

/// An open file or standard output, for content that is written piece by piece.
pub struct Sink<'a> {
    path: &'a Path,
    out: BufWriter<Box<dyn Write>>,
}

impl<'a> Sink<'a> {
    pub fn open(path: &'a Path) -> Result<Self, Unusable> {
        check(Some(path), false)?;
        let unwritable = |error| Unusable::Unwritable { path: path.to_path_buf(), error };
        let out: Box<dyn Write> = match is_standard(path) {
            true => Box::new(io::stdout()),
            false => Box::new(File::create(path).map_err(unwritable)?),
        };
        Ok(Sink { path, out: BufWriter::new(out) })
    }

    /// Lets `content` write all that there is to write.
    pub fn fill(
        mut self,
        content: impl FnOnce(&mut BufWriter<Box<dyn Write>>) -> io::Result<()>,
    ) -> Result<(), Unusable> {
        match content(&mut self.out).and_then(|()| self.out.flush()) {
            Err(error) if !is_standard(self.path) => {
                Err(Unusable::Unwritable { path: self.path.to_path_buf(), error })
            }
            Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(Unusable::Output { error }),
            _ => Ok(()),
        }
    }
}

/// Makes a folder for several files, unless it is there.
pub fn make_folder(path: &Path) -> Result<(), Unusable> {
    if is_standard(path) || (path.exists() && !path.is_dir()) {
        return Err(refused(path, "several files are written; name a folder"));
    }
    std::fs::create_dir_all(path).map_err(|error| Unusable::Unwritable { path: path.to_path_buf(), error })
}

/// The answer of a command that works through several things: text as it comes, or one JSON array at the end.
pub struct Answers(Option<Vec<Value>>);

impl Answers {
    pub fn new(json: bool) -> Answers {
        Answers(json.then(Vec::new))
    }

    /// Adds one entry, in both of its forms.
    pub fn add(&mut self, text: &str, entry: Value) -> Result<(), Unusable> {
        let Some(entries) = &mut self.0 else { return print(text) };
        entries.push(entry);
        Ok(())
    }

    /// Adds a file that was checked. The text `good` is said of one without problems; `entry` has further fields.
    pub fn add_checked(
        &mut self,
        file: &Path,
        problems: &[String],
        good: &str,
        mut entry: Value,
    ) -> Result<(), Unusable> {
        let file = file.display().to_string();
        let text = match problems {
            [] => format!("{file}: {good}\n"),
            _ => problems.iter().map(|problem| format!("{file}: {problem}\n")).collect(),
        };
        entry["file"] = file.into();
        entry["is_good"] = problems.is_empty().into();
        entry["problems"] = problems.into();
        self.add(&text, entry)
    }

    pub fn finish(self) -> Result<(), Unusable> {
        self.0.map_or(Ok(()), |entries| print_json(&entries))
    }
}
