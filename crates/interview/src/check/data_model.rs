//! Validates a question's data model, and judges its samples.

use super::Checker;
use crate::data_model::{ModelReview, ModelTask};
use faultline_judge::work::Results;

const REQUESTS_MAX: usize = 6;
const SAMPLES_MAX: usize = 12;
const RATE_MAX: f64 = 5_000.0;

impl Checker<'_> {
    pub(super) fn data_model(&mut self, task: &ModelTask) {
        self.found.extend(self.file.count("data_model.requests", task.requests.len(), 1, REQUESTS_MAX).err());
        self.found.extend(self.file.count("data_model.samples", task.samples.len(), 1, SAMPLES_MAX).err());
        self.must(
            (1.0..=RATE_MAX).contains(&task.rate_per_s),
            "data_model.rate_per_s",
            "must be from 1 to 5,000",
        );
        self.must(task.p99_ms > 0.0, "data_model.p99_ms", "must be above 0");
        let is_sound =
            task.samples.first().is_none_or(|sample| sample.mistake.is_none() && sample.store.is_none());
        self.must(
            is_sound,
            "data_model.samples[0]",
            "is the model answer, and has neither `mistake` nor `store`",
        );
        let names = Vec::from_iter(task.requests.iter().map(|request| request.name.clone()));
        for (at, request) in task.requests.iter().enumerate().take(REQUESTS_MAX) {
            let field = format!("data_model.requests[{at}]");
            self.found.extend(self.file.name(&format!("{field}.name"), &request.name).err());
            self.must(!names[..at].contains(&request.name), &field, "needs a `name` of its own");
            self.must(request.share > 0.0, &field, "needs a `share` above 0");
        }
        for (at, sample) in task.samples.iter().enumerate().take(SAMPLES_MAX) {
            for name in sample.statements.keys() {
                self.among(&format!("data_model.samples[{at}].statements"), "request", name, names.clone());
            }
        }
        if let Some((field, problem)) = task.problem() {
            self.wrong(&format!("data_model.{field}"), format!("cannot be used: {problem}"));
        }
    }

    /// Checks that each sound sample has no mistake, and that each other one has exactly its own.
    pub(super) fn model_samples(&mut self, results: &mut Results) {
        let Some(task) = &self.question.data_model else { return };
        for (at, sample) in task.samples.iter().enumerate() {
            let review = ModelReview::of(
                task,
                &sample.answer(task),
                &sample.drawing(&self.question.candidates.strong),
            );
            let found = results.settle(|results| review.mistakes(task, results));
            let field = format!("data_model.samples[{at}]");
            match found.iter().find(|(mistake, _)| Some(*mistake) != sample.mistake) {
                Some((mistake, said)) => {
                    self.wrong(&field, format!("has the mistake {}: {said}", serde_json::json!(mistake)))
                }
                None => {
                    self.must(found.is_empty() == sample.mistake.is_none(), &field, "is judged to be sound")
                }
            }
        }
    }
}
