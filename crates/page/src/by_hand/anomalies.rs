//! The table of anomalies against isolation levels. A worker plays the script of each cell, and a press opens it.

use crate::icon::icon;
use crate::view::View;
use crate::worker_task::WorkerTask;
use faultline_by_hand::anomalies::{Anomaly, Cell, ENGINES, Ending, levels};
use faultline_driver::protocol::FromWorker;
use faultline_driver::question::Question;
use faultline_texts::text;
use yew::prelude::*;

/// The page at `#/isolation`: a table of anomalies against isolation levels.
#[derive(PartialEq)]
pub struct AnomaliesPage {}

impl View for AnomaliesPage {
    fn view(&self) -> Html {
        html! {
            <main class="gallery anomalies">
                <div class="gallery-head"><h1>{ text!("anomalies.title") }</h1><p>{ text!("anomalies.about") }</p></div>
                <Tables />
            </main>
        }
    }
}

struct Tables {
    worker_task: WorkerTask,
    /// The table's rows, or `None` until the worker has answered.
    rows: Option<Result<Vec<Anomaly>, String>>,
}

impl Component for Tables {
    type Message = Result<FromWorker, String>;
    type Properties = ();

    fn create(context: &Context<Self>) -> Tables {
        let (link, mut worker_task) = (context.link(), WorkerTask::default());
        let failure = worker_task.begin(&Question::Anomalies, link.callback(Ok), link.callback(Err)).err();
        Tables { worker_task, rows: failure.map(Err) }
    }

    fn update(&mut self, _: &Context<Self>, heard: Self::Message) -> bool {
        self.rows = Some(match heard {
            Ok(FromWorker::Told(rows)) => postcard::from_bytes(&rows).map_err(|error| error.to_string()),
            Ok(FromWorker::Refused(why)) | Err(why) => Err(why),
            Ok(_) => return false,
        });
        self.worker_task.end();
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        let meaning =
            |row: &Anomaly| html! { <div><dt>{ row.title.clone() }</dt><dd>{ row.about.clone() }</dd></div> };
        match &self.rows {
            None => html! { <p role="status">{ text!("anomalies.playing") }</p> },
            Some(Err(why)) => html! { <p class="refusal" role="alert">{ why.clone() }</p> },
            Some(Ok(rows)) => html! {
                <>
                    <div class="anomaly-tables">{ for ENGINES.map(|engine| table(rows, engine)) }</div>
                    <p>{ text!("anomalies.names") }</p>
                    <dl>{ for rows.iter().map(meaning) }</dl>
                </>
            },
        }
    }
}

fn table(rows: &[Anomaly], (engine, title): (&str, &'static str)) -> Html {
    let row = |row: &Anomaly| {
        let cells = row.cells.iter().filter(|cell| cell.engine == engine);
        html! { <tr><th scope="row">{ row.title.clone() }</th>{ for cells.map(cell) }</tr> }
    };
    html! {
        <table>
            <caption>{ title }</caption>
            <thead><tr><td></td>{ for levels().map(|(_, level)| html! { <th scope="col">{ level }</th> }) }</tr></thead>
            <tbody>{ for rows.iter().map(row) }</tbody>
        </table>
    }
}

fn cell(cell: &Cell) -> Html {
    let mark = if cell.ending == Ending::Happens { "warning" } else { "ok" };
    html! { <td data-mark={mark}><a href={cell.address.clone()}>{ icon(mark) }{ cell.ending.words() }</a></td> }
}
