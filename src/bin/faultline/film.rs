//! `faultline film`: a stretch of a run as a looping GIF.

use super::error::CommandError;
use super::{input, output};
use clap::Args;
use faultline_engine::SimTime;
use faultline_film::{Film, Moment, Stretch};
use faultline_plain::raster;
use faultline_row_view::Question;
use faultline_session::Session;
use faultline_session::following::Key;
use faultline_session::frames::explanations;
use faultline_session::frames::{cluster_frame, fault_frames};
use faultline_session::layout::layout;
use faultline_session::link::ShareLink;
use indicatif::ProgressBar;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "\
The film shows every design's picture, 960 pixels wide, with the explanation of the fault as its caption. A run with
typed statements shows its rows instead. It plays at real speed, with five frames a second. A stretch of more than 20 s
is sped up to that length.")]
pub struct FilmOptions {
    /// A scenario by name, a scenario file, a saved run, or a share link in quotes.
    #[arg(value_name = "NAME|FILE|LINK")]
    scenario: String,
    /// The GIF file to write; - for standard output.
    #[arg(long, value_name = "FILE.gif")]
    out: PathBuf,
    /// Where the film begins, in simulated ms. If not given: 2 s before the first fault.
    #[arg(long, value_name = "MS")]
    from_ms: Option<u64>,
    /// Where the film ends. If not given: with the first fault, but no sooner than after 10 s.
    #[arg(long, value_name = "MS")]
    to_ms: Option<u64>,
    /// The key whose value each replica shows. If not given: a popular one.
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    key: String,
    /// The seed, in place of the scenario's.
    #[arg(long)]
    seed: Option<u64>,
}

pub fn film(options: &FilmOptions) -> Result<ExitCode, CommandError> {
    output::check_out(Some(&options.out), false)?;
    if output::is_standard(&options.out) && std::io::stdout().is_terminal() {
        return Err(output::refused(
            &options.out,
            "a terminal cannot show a GIF; name a file, such as film.gif",
        ));
    }
    let ShareLink { scenario, seed, commands, .. } = input::run(&options.scenario)?;
    output::check_not_input(&options.out)?;
    let mut session = Session::open(scenario, Some(options.seed.unwrap_or(seed)), commands, None)
        .map_err(|error| CommandError::Options { error })?;
    session.without_checkpoints();
    let (layout, faults, key) =
        (layout(&session), fault_frames(&session), Key::named(&session, &options.key));
    let names = layout
        .clusters
        .iter()
        .flat_map(|design| design.nodes.iter().map(|node| &node.title).chain([&design.name]));
    if let Some(name) = names.chain([&layout.title, &key.name]).find(|name| !raster::can_draw(name)) {
        eprintln!(
            "warning: the program's font lacks letters of \"{name}\"; the page saves films with the fonts of your system"
        );
    }
    let mut film = Film::new(
        layout,
        &faults,
        stretch(options, Stretch::of_fault(&faults, session.end().0), session.end().0)?,
    );
    let bar = ProgressBar::new(film.progress().1 as u64);
    while let Some(time_ns) = film.next_time_ns() {
        session.run_until(SimTime(time_ns));
        let clusters = Vec::from_iter(
            session.clusters().iter().map(|run| cluster_frame(&session, run, usize::MAX, None)),
        );
        let explanations =
            Vec::from_iter((0..clusters.len()).flat_map(|cluster| explanations(&session, cluster)));
        let (faults, keys) = (fault_frames(&session), key.follow(&session));
        film.update(&clusters);
        let view = |cluster| faultline_row_view::view(&session, cluster, &Question::default());
        let rows = Vec::from_iter(film.designs_with_rows().into_iter().filter_map(view));
        let svg = film.draw(&Moment {
            time_ns,
            clusters: &clusters,
            faults: &faults,
            explanations: &explanations,
            keys: &keys,
            rows: &rows,
        });
        film.add(&raster::rgba(&svg));
        bar.inc(1);
    }
    bar.finish_and_clear();
    let ((width, height), (frames, _), gif) = (film.size(), film.progress(), film.finish());
    output::write_binary(&options.out, &gif)?;
    let summary = format!(
        "{}: {frames} frames of {width}×{height} pixels, {} kB\n",
        options.out.display(),
        gif.len().div_ceil(1_000)
    );
    output::print_beside(Some(&options.out), &summary)?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the stretch that the options ask for. An end that is not given is that of the `usual` stretch, or else keeps
/// its length.
fn stretch(options: &FilmOptions, usual: Stretch, end_ns: u64) -> Result<Stretch, CommandError> {
    let [from, to, end] = [usual.from_ns, usual.to_ns, end_ns].map(|ns| ns as f64 / 1e9);
    let (asked_from, asked_to) =
        (options.from_ms.map(|ms| ms as f64 / 1e3), options.to_ms.map(|ms| ms as f64 / 1e3));
    let (from, to) = match (asked_from, asked_to) {
        (Some(asked), None) if asked >= to => (asked, (asked + to - from).min(end)),
        (None, Some(asked)) if asked <= from => ((asked - (to - from)).max(0.0), asked),
        _ => (asked_from.unwrap_or(from), asked_to.unwrap_or(to)),
    };
    Stretch::between(from, to, end_ns).map_err(|problem| CommandError::Film { problem })
}
