//! `faultline completions` and `faultline man`: generate shell completions and manual pages from the text of
//! `--help`.

use super::error::CommandError;
use super::{CommandLine, output};
use clap::builder::PossibleValuesParser;
use clap::{Arg, Command, CommandFactory, ValueHint};
use clap_complete::Shell;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, roman};
use faultline_content::presets::PRESETS;
use std::io;
use std::path::Path;
use std::process::ExitCode;

pub fn completions(shell: Shell) -> Result<ExitCode, CommandError> {
    let names = PossibleValuesParser::new(PRESETS.iter().map(|preset| preset.name));
    let mut command = with_hints(CommandLine::command())
        .mut_subcommand("show", |show| show.mut_arg("name", |name| name.value_parser(names)));
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "faultline", &mut script);
    output::write(Path::new("-"), script).map(|()| ExitCode::SUCCESS)
}

/// Adds path-completion hints to every argument that takes a file or folder.
fn with_hints(command: Command) -> Command {
    let hinted = |argument: Arg| match argument.get_value_names().and_then(<[_]>::first) {
        Some(name) if name.contains("FILE") => argument.value_hint(ValueHint::AnyPath),
        Some(name) if name.contains("DIR") => argument.value_hint(ValueHint::DirPath),
        _ => argument,
    };
    command.mut_args(hinted).mut_subcommands(with_hints)
}

/// Prints one page with all commands, or writes a page for each command into a folder.
pub fn man(folder: Option<&Path>) -> Result<ExitCode, CommandError> {
    let mut program = CommandLine::command().disable_help_subcommand(true);
    program.build();
    let commands = family(&program);
    let Some(folder) = folder.filter(|folder| !output::is_standard(folder)) else {
        let mut whole = page(&program, false);
        commands[1..].iter().for_each(|command| whole += &chapter(command));
        return output::print(&whole).map(|()| ExitCode::SUCCESS);
    };
    output::make_folder(folder)?;
    for command in commands {
        let path = folder.join(manual(command).get_filename());
        output::check_regular(&path)?;
        output::write(&path, page(command, command.has_subcommands()))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns a command and all its visible subcommands, recursively.
fn family(command: &Command) -> Vec<&Command> {
    let below = command.get_subcommands().filter(|below| !below.is_hide_set()).flat_map(family);
    [command].into_iter().chain(below).collect()
}

fn manual(command: &Command) -> Man {
    Man::new(command.clone()).source(concat!("Faultline ", env!("CARGO_PKG_VERSION")))
}

fn page(command: &Command, names_other_pages: bool) -> String {
    let mut page =
        section(command, Man::render_title) + &section(command, Man::render_name_section) + &body(command);
    if names_other_pages {
        page += &section(command, Man::render_subcommands_section);
    }
    page
}

/// Renders a command as a section of the single manual page, with its own sections as subsections.
fn chapter(command: &Command) -> String {
    let title = command.get_bin_name().unwrap_or_default().to_ascii_uppercase();
    Roff::new().control("SH", [title.as_str()]).render() + &body(command).replace("\n.SH ", "\n.SS ")
}

fn body(command: &Command) -> String {
    let sections: [Section; 3] =
        [Man::render_synopsis_section, Man::render_description_section, Man::render_options_section];
    sections.map(|render| section(command, render)).concat() + &notes(command)
}

type Section = fn(&Man, &mut dyn io::Write) -> io::Result<()>;

fn section(command: &Command, render: Section) -> String {
    let mut bytes = Vec::new();
    render(&manual(command), &mut bytes).expect("memory takes everything");
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Renders a command's after-help text as a NOTES section. Indented lines are examples and tables, and keep
/// their layout.
fn notes(command: &Command) -> String {
    let Some(text) = command.get_after_help() else { return String::new() };
    let mut roff = Roff::new();
    roff.control("SH", ["NOTES"]);
    for line in text.to_string().lines() {
        match line.chars().next() {
            None => roff.control("PP", []),
            Some(' ') => roff.control("nf", []).text([roman(line)]).control("fi", []),
            Some(_) => roff.text([roman(line)]),
        };
    }
    roff.render()
}
