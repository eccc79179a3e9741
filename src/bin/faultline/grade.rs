//! `faultline grade`: replays and grades students' submissions.

use super::error::CommandError;
use super::input;
use super::sweep::jobs;
use super::{UNKNOWN, VIOLATED, jobs_parser, output};
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use faultline_campaign::level::is_level;
use faultline_file_kind::{Kind, Opened, Other, recognise};
use faultline_jobs::pool::in_order;
use faultline_lab::{Lab, Report};
use faultline_learn::grades::book::{Book, Student};
use faultline_learn::grades::catalog::{Catalog, Source};
use faultline_learn::grades::sheet::{Scores, Sheet};
use faultline_learn::grades::tables::{self, or_unknown};
use faultline_learn::grades::{FILES_MAX, FOLDER_DEPTH_MAX, is_hand_in, is_hidden};
use faultline_learn::grading::{Given, Part, PartKind};
use faultline_learn::hand_in::{HAND_IN_BYTES_MAX, printable};
use faultline_learn::lab::is_lab;
use faultline_learn::lesson::LESSON_BYTES_MAX;
use faultline_learn::plan::submission::is_submission;
use faultline_markup::{Align, columns};
use faultline_report::csv::Style;
use serde_json::{Value, json};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "\
Prints a row per file, then a row per student over all lessons.

A submission fits every version of its lesson that grades the same: prose and weights may be corrected at any time.
If you changed a prediction, a task or its figure, give several versions, under any file names:
  faultline grade hand-ins --lesson slow-disk.md --lesson old/slow-disk.md
A lab is found by its file's name, so its versions stand in different folders.

A submission is marked as forged if its runs give other results than it claims, and as changed if it was edited.
The others are still graded. Submissions of two students that have the same runs are marked. A submission from
another simulator version is graded by running it again with this version, and gets a note.
Exit codes: 0 all were graded, 1 some were not, 2 a lesson cannot be used, 3 all were graded, but some can be
verified only with their own simulator version or with the earlier version of the lesson.")]
pub struct GradeOptions {
    /// Submissions, or folders that are searched for them; `-` is standard input.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// A lesson, lab or level of your own, or a folder of them; once for each lesson and version. The program's
    /// own need not be named.
    #[arg(long, value_name = "FILE")]
    lesson: Vec<PathBuf>,
    /// Your plan, as a file or a link; once for each version. Without it, a plan's submission is graded by the plan inside it.
    #[arg(long, value_name = "FILE|LINK")]
    plan: Vec<PathBuf>,
    /// Writes a row per file, with every result and answer; `-` is standard output.
    #[arg(long, value_name = "FILE.csv")]
    csv: Option<PathBuf>,
    /// Writes a row per student, with the points in each lesson; `-` is standard output.
    #[arg(long, value_name = "FILE.csv")]
    students_csv: Option<PathBuf>,
    /// Writes only each student's name, number and total, for a grade book; `-` is standard output.
    #[arg(long, value_name = "FILE.csv")]
    totals_csv: Option<PathBuf>,
    /// Who reads the CSV: a program (plain), an English spreadsheet (comma), or one with decimal commas, such as a German one (semicolon).
    #[arg(long, value_name = "STYLE", default_value = "plain", value_parser = style_parser())]
    csv_style: Style,
    /// Prints each student's own answers beneath their file.
    #[arg(long)]
    answers: bool,
    /// Prints files, answers and students as JSON.
    #[arg(long)]
    json: bool,
    /// The number of files graded in parallel; as many as there are cores if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
}

fn style_parser() -> impl TypedValueParser<Value = Style> {
    PossibleValuesParser::new(["plain", "comma", "semicolon"]).map(|name| match name.as_str() {
        "comma" => Style::Comma,
        "semicolon" => Style::Semicolon,
        _ => Style::Plain,
    })
}

pub fn grade(options: &GradeOptions) -> Result<ExitCode, CommandError> {
    let outputs = [options.csv.as_deref(), options.students_csv.as_deref(), options.totals_csv.as_deref()];
    outputs.iter().try_for_each(|path| output::check(*path, options.json))?;
    let flags = ["--csv", "--students-csv", "--totals-csv"];
    for (one, other) in [(0, 1), (0, 2), (1, 2)] {
        if let Some(path) = outputs[one].filter(|_| outputs[one] == outputs[other]) {
            let why = format!("{} and {} are two tables; name a file for each", flags[one], flags[other]);
            return Err(output::refused(path, &why));
        }
    }
    let mut sources = lessons(&options.lesson, &options.files)?;
    for path in &options.plan {
        let plan = super::plan::read(path)?;
        let file =
            if path.is_file() { path.display().to_string() } else { format!("your plan {}", plan.name) };
        sources.push(Source { file, text: plan.to_text(), is_given: true, ..Source::default() });
    }
    let catalog = Catalog::new(sources);
    let (files, left_out) = hand_ins(&options.files)?;
    let (jobs, mut sheets) = (options.jobs.unwrap_or_else(jobs), Vec::new());
    in_order(
        jobs,
        FILES_MAX,
        0..files.len() as u64,
        |number| sheet(&files[number as usize], &catalog),
        |_, sheet| {
            sheets.push(sheet);
            true
        },
    );
    // A check takes seconds, and duplicates of a submission have the same ones.
    let mut results: Vec<(Lab, Report)> = Vec::new();
    for sheet in &mut sheets {
        while let Some(check) = sheet.next_lab_check() {
            let index = results.iter().position(|(known, _)| known == check).unwrap_or_else(|| {
                results.push((check.clone(), super::lab::search(check, options.jobs)));
                results.len() - 1
            });
            sheet.enter_lab_result(&results[index].1);
        }
    }
    let book = Book::new(sheets);
    if options.json {
        output::print_json(&as_json(&book, &left_out))?;
    } else {
        let piped = outputs.into_iter().flatten().find(|path| output::is_standard(path));
        output::print_beside(piped, &(by_file(&book, options.answers) + &by_student(&book)))?;
    }
    let unscored: usize = book.students.iter().map(|student| book.marks_of(student).open).sum();
    if unscored > 0 && options.totals_csv.is_some() {
        eprintln!("{} Give the points on the page.", faultline_texts::text!("teach.unscored", unscored));
    }
    if let Some(path) = &options.csv {
        output::write(path, tables::files(&book, options.csv_style))?;
    }
    if let Some(path) = &options.students_csv {
        output::write(path, tables::students(&book, options.csv_style))?;
    }
    if let Some(path) = &options.totals_csv {
        output::write(path, tables::totals(&book, options.csv_style))?;
    }
    Ok(if !book.sheets.iter().all(Sheet::is_graded) {
        ExitCode::from(VIOLATED)
    } else if !book.sheets.iter().all(|sheet| sheet.is_proven) {
        ExitCode::from(UNKNOWN)
    } else {
        ExitCode::SUCCESS
    })
}

/// Reads the lessons that the teacher named, as files or folders.
fn lessons(named: &[PathBuf], graded: &[PathBuf]) -> Result<Vec<Source>, CommandError> {
    let mut files = Vec::new();
    for path in named {
        if path.is_dir() {
            let is_lesson = |file: &PathBuf| {
                read(file)
                    .is_ok_and(|opened| opened.text.trim_start().starts_with("+++") || is_level(&opened.text))
            };
            for file in files_in(path, 0)?.into_iter().filter(is_lesson) {
                check_not_among(&file, graded)?;
                files.push(file);
            }
        } else {
            files.push(path.clone());
        }
    }
    files.iter().map(|path| source(path, graded)).collect()
}

/// Refuses a file that the teacher did not name and that lies in a folder of submissions, where a student may have
/// put it.
fn check_not_among(file: &Path, graded: &[PathBuf]) -> Result<(), CommandError> {
    let is_inside = |folder: &PathBuf| {
        file.canonicalize()
            .ok()
            .zip(folder.canonicalize().ok())
            .is_some_and(|(file, folder)| file.starts_with(folder))
    };
    if graded.iter().any(is_inside) {
        return Err(unreadable(
            file,
            "it is among the submissions, so a student may have added it; keep your lessons and their scenarios in another folder",
        ));
    }
    Ok(())
}

/// Reads a lesson with its scenarios, which are beside it or in `../scenarios`, as on a site.
fn source(path: &Path, graded: &[PathBuf]) -> Result<Source, CommandError> {
    let text = input::text_up_to(path, LESSON_BYTES_MAX)?;
    let lesson = if is_lab(&text) {
        super::lab::read(path, &[]).map(|_| None)?
    } else if is_level(&text) {
        super::campaign::parsed(path, &text).map(|_| None)?
    } else {
        Some(super::pack::parsed(path, &text)?)
    };
    let scenarios = lesson.iter().flat_map(|lesson| lesson.figures()).filter_map(|live| {
        let name = &live.figure.scenario;
        let places = ["", "../scenarios/"].map(|folder| path.with_file_name(format!("{folder}{name}.json")));
        let place = places.iter().find(|place| place.exists())?;
        let text = || input::text(place, "scenario").map_err(|error| error.to_string());
        Some(check_not_among(place, graded).map(|()| (name.clone(), text())))
    });
    let name = path.file_stem().unwrap_or_default().to_string_lossy().to_string();
    Ok(Source {
        file: path.display().to_string(),
        name,
        text,
        is_given: true,
        scenarios: scenarios.collect::<Result<_, _>>()?,
    })
}

/// Returns the submissions to grade, and the other files found in their folders. Lessons found there are
/// ignored, since a student may have planted them.
fn hand_ins(named: &[PathBuf]) -> Result<(Vec<PathBuf>, Vec<String>), CommandError> {
    let (mut files, mut left_out) = (Vec::new(), Vec::new());
    for path in named {
        if !path.is_dir() {
            files.push(path.clone());
            continue;
        }
        for file in files_in(path, 0)? {
            let Some(other) = read(&file).ok().filter(|opened| !is_hand_in(&opened.text)) else {
                files.push(file);
                continue;
            };
            let file = printable(&file.to_string_lossy());
            eprintln!("{file} is left out: {}", no_hand_in(&other.kind));
            left_out.push(file);
        }
    }
    match files.len() {
        0 => Err(unreadable(&named[0], "there is no submission in this folder")),
        1..=FILES_MAX => Ok((files, left_out)),
        _ => Err(too_many(&files[FILES_MAX])),
    }
}

fn no_hand_in(kind: &Kind) -> &'static str {
    match kind {
        Kind::Lesson => "it is a lesson, not a submission; only lessons named by --lesson are used",
        Kind::Plan => "it is a plan, not a submission; only plans named by --plan are used",
        Kind::Other(Other::Packed) => "it is an archive, not a submission; unpack it, and name its folder",
        Kind::Other(Other::Empty) => "it is not a submission: it is empty",
        _ => "it is not a submission",
    }
}

/// Lists all regular files under a folder, sorted. Symbolic links to folders are not followed.
fn files_in(folder: &Path, depth: usize) -> Result<Vec<PathBuf>, CommandError> {
    if depth > FOLDER_DEPTH_MAX {
        return Err(unreadable(
            folder,
            &format!("it lies more than {FOLDER_DEPTH_MAX} folders deep; name a folder nearer to the files"),
        ));
    }
    let failed = |error| CommandError::Unreadable { path: folder.to_path_buf(), error };
    let mut files = Vec::new();
    for entry in folder.read_dir().map_err(failed)? {
        let entry = entry.map_err(failed)?;
        match entry.path() {
            _ if is_hidden(&entry.file_name().to_string_lossy()) => {}
            path if path.is_file() => files.push(path),
            path if path.is_dir() && !path.is_symlink() => files.extend(files_in(&path, depth + 1)?),
            _ => {}
        }
        if files.len() > FILES_MAX {
            return Err(too_many(folder));
        }
    }
    files.sort();
    Ok(files)
}

fn too_many(path: &Path) -> CommandError {
    unreadable(path, &format!("at most {FILES_MAX} files are taken at once; grade them in parts"))
}

fn unreadable(path: &Path, why: &str) -> CommandError {
    CommandError::Unreadable { path: path.to_path_buf(), error: io::Error::other(why) }
}

/// Reads a file up to just past the size limit of submissions, and detects its kind.
fn read(path: &Path) -> io::Result<Opened> {
    let mut bytes = Vec::new();
    input::open(path)?.take(HAND_IN_BYTES_MAX as u64 + 4).read_to_end(&mut bytes)?;
    Ok(recognise(bytes))
}

fn sheet(path: &Path, catalog: &Catalog) -> Sheet {
    let file = path.to_string_lossy();
    let opened = read(path);
    let is_of_plan = opened.as_ref().is_ok_and(|opened| is_submission(&opened.text));
    let mut sheet = match opened {
        Ok(opened) if is_hand_in(&opened.text) => Sheet::of(&file, &opened.text, catalog),
        Ok(other) => Sheet::refused(&file, &other.text, no_hand_in(&other.kind)),
        Err(error) => Sheet::refused(&file, "", &format!("cannot read {file}: {error}")),
    };
    if let (true, Some(problem)) = (sheet.lacks_lesson, &mut sheet.problem) {
        let lesson = if is_of_plan { "FILE" } else { &sheet.lesson };
        problem.push_str(&format!("; name its file: --lesson {lesson}.md"));
    }
    sheet
}

fn with_points(sheet: &Sheet, part: &Part) -> Value {
    let mut json = json!(part);
    json["points"] = json!(part.is_right.map(|_| sheet.score_of(part).points));
    json
}

fn as_json(book: &Book, left_out: &[String]) -> Value {
    let file = |sheet: &Sheet| {
        json!({
            "file": sheet.file, "student": sheet.student, "student_id": sheet.student_id, "lesson": sheet.lesson,
            "graded_by": sheet.graded_by, "problem": sheet.problem, "notes": sheet.notes, "is_proven": sheet.is_proven,
            "scores": sheet.is_graded().then(|| sheet.scores()), "parts": sheet.parts.iter().map(|part| with_points(sheet, part)).collect::<Value>(),
            "sections": sheet.sections.iter().map(|(heading, score)| json!({"heading": heading, "score": score})).collect::<Value>(),
        })
    };
    let student = |student: &Student| {
        let counted = student.counted.iter().flatten().map(|place| &book.sheets[*place]);
        let lessons: Value = counted
            .map(|sheet| (&sheet.lesson, json!({ "file": sheet.file, "scores": sheet.scores() })))
            .collect();
        json!({
            "student": student.name, "student_id": student.id, "scores": student.scores, "lessons": lessons,
            "notes": student.notes,
        })
    };
    let (files, students): (Value, Value) =
        (book.sheets.iter().map(file).collect(), book.students.iter().map(student).collect());
    json!({ "files": files, "students": students, "lessons": book.lessons, "left_out": left_out })
}

fn by_file(book: &Book, with_answers: bool) -> String {
    let has_exercises = book.has_exercises();
    let row = |sheet: &Sheet| {
        let scores = sheet.scores();
        let mut cells = vec![or_unknown(&sheet.student), or_unknown(&sheet.lesson)];
        let counts = std::iter::once(format!("{} of {}", scores.total.right, scores.total.of))
            .chain(counts(scores, has_exercises));
        cells.extend(counts.map(|cell| if sheet.is_graded() { cell } else { "–".to_string() }));
        cells.push(sheet.file.clone());
        let answers =
            sheet.parts.iter().filter(|_| with_answers).map(|part| answer(part, sheet.score_of(part).points));
        let sections = sheet
            .sections
            .iter()
            .map(|(heading, score)| format!("{heading}: {} of {}", score.points, score.points_max));
        (cells, sheet.remarks().map(String::from).chain(sections).chain(answers).collect())
    };
    table(
        &[&["Student", "Lesson", "Right"][..], &count_names(has_exercises), &["File"]].concat(),
        book.sheets.iter().map(row),
    )
}

fn by_student(book: &Book) -> String {
    if book.lessons.is_empty() {
        return String::new();
    }
    let has_exercises = book.has_exercises();
    let row = |student: &Student| {
        let lessons = format!("{} of {}", student.counted.iter().flatten().count(), book.lessons.len());
        let cells =
            [vec![student.name.clone(), student.id.clone(), lessons], counts(student.scores, has_exercises)]
                .concat();
        (cells, student.notes.clone())
    };
    let head = [vec!["Student", "Number or e-mail", "Lessons"], count_names(has_exercises)].concat();
    format!("\n{}", table(&head, book.students.iter().map(row)))
}

fn count_names(has_exercises: bool) -> Vec<&'static str> {
    ["Predictions", "Tasks"]
        .into_iter()
        .chain(has_exercises.then_some("Exercises"))
        .chain(["Points"])
        .collect()
}

fn counts(Scores { predictions, tasks, exercises, total }: Scores, has_exercises: bool) -> Vec<String> {
    let scores = [predictions, tasks].into_iter().chain(has_exercises.then_some(exercises));
    let counts = scores.map(|score| format!("{} of {}", score.right, score.of));
    counts.chain([format!("{} of {}", total.points, total.points_max)]).collect()
}

fn answer(part: &Part, points: f64) -> String {
    let written = |given: &Given| printable(&given.with_unit(&part.unit));
    let Some(answer) = part.answer.as_ref().map(written) else { return format!("{}: no answer", part.id) };
    let verdict = match (part.is_right, &part.expected) {
        (Some(true), _) => "right".to_string(),
        (Some(false), Some(expected)) if points > 0.0 => {
            format!("partly right, {points} points, it was {}", written(expected))
        }
        (Some(false), Some(expected)) => format!("wrong, it was {}", written(expected)),
        (Some(false), None) if part.kind == PartKind::Task => "tried, not reached".to_string(),
        (Some(false), None) => "wrong".to_string(),
        (None, _) => format!("for you to judge, weight {}", part.weight),
    };
    format!("{} ({verdict}): {answer}", part.id)
}

/// Formats rows in aligned columns, each row followed by its indented notes.
fn table(head: &[&str], rows: impl Iterator<Item = (Vec<String>, Vec<String>)>) -> String {
    let rows: Vec<_> =
        std::iter::once((head.iter().map(ToString::to_string).collect(), Vec::new())).chain(rows).collect();
    let mut text = String::new();
    for (line, (_, beneath)) in columns(rows.iter().map(|(cells, _)| cells), Align::Left).iter().zip(&rows) {
        text.push_str(line);
        text.push('\n');
        text.extend(beneath.iter().map(|line| format!("    {line}\n")));
    }
    text
}
