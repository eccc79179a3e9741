//! Navigates the scenes of a playback. Designs that are shown side by side advance message by message, each
//! until its step is complete.

use crate::playback::{Playback, Played, Scene, ScriptPosition};

impl Played {
    /// Returns the index of the scene that this design shows at a position in the script.
    pub fn scene_at(&self, place: ScriptPosition) -> usize {
        self.scenes.partition_point(|scene| scene.place <= place).saturating_sub(1)
    }

    /// Whether a request is in flight at a position in the script.
    pub fn has_open_request(&self, place: ScriptPosition) -> bool {
        let scene = self.scene_at(place);
        self.requests
            .iter()
            .any(|request| request.sent <= scene && request.ended.is_none_or(|ended| ended > scene))
    }
}

impl Playback {
    /// Returns the author's caption for a position in the script. Each caption is shown once, when the last
    /// design that has it gets there.
    pub fn caption_at(&self, place: ScriptPosition) -> Option<&str> {
        let here = self.scenes_at(place).find(|scene| scene.place == place && !scene.caption.is_empty())?;
        let mut scenes = self.designs.iter().flat_map(|design| &design.scenes);
        let comes_again = |later: &Scene| {
            later.place > place && later.place.steps_sent == place.steps_sent && later.caption == here.caption
        };
        (!scenes.any(comes_again)).then_some(&here.caption)
    }

    /// Returns every position in the script at which some design has a scene, in order.
    pub fn places(&self) -> Vec<ScriptPosition> {
        let mut places: Vec<ScriptPosition> =
            self.designs.iter().flat_map(|design| &design.scenes).map(|scene| scene.place).collect();
        places.sort();
        places.dedup();
        places
    }

    /// Returns the scene (drawn snapshot) that each design shows at a position in the script.
    pub fn scenes_at(&self, place: ScriptPosition) -> impl Iterator<Item = &Scene> {
        self.designs.iter().map(move |design| &design.scenes[design.scene_at(place)])
    }

    /// Whether the latest step is complete in every design at a position in the script.
    pub fn is_step_over(&self, place: ScriptPosition) -> bool {
        self.designs.iter().all(|design| {
            let shown = design.scene_at(place);
            let mut of_step = design.scenes[..=shown]
                .iter()
                .rev()
                .take_while(|scene| scene.place.steps_sent == place.steps_sent);
            of_step.any(|scene| scene.is_turn)
                || design.scenes.get(shown + 1).is_none_or(|next| next.place.steps_sent > place.steps_sent)
        })
    }

    /// Whether the script's last step is complete at a position. Replication messages may still be in flight.
    pub fn is_over(&self, place: ScriptPosition) -> bool {
        self.places().last().is_some_and(|last| last.steps_sent == place.steps_sent)
            && self.is_step_over(place)
    }

    /// Returns the next position after `after` at which a step is complete, or else the script's last
    /// position.
    pub fn end_of_step(&self, after: ScriptPosition) -> ScriptPosition {
        let later: Vec<ScriptPosition> = self.places().into_iter().filter(|place| *place > after).collect();
        let is_later_step =
            |place: &ScriptPosition| place.steps_sent > after.steps_sent || !self.is_step_over(after);
        let end = later.iter().find(|place| is_later_step(place) && self.is_step_over(**place));
        end.or(later.last()).copied().unwrap_or(after)
    }
}
