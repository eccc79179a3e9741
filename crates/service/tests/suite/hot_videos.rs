//! Hot videos, compared with exact counts.

use faultline_engine::SimTime;
use faultline_engine::random::mix;
use faultline_service::hot_videos::HotVideos;

const VIDEOS: u32 = 500;
const VIEWS: u32 = 4_000;

#[test]
fn no_video_below_the_share_is_hot_and_none_well_above_it_is_missed() {
    let (mut found, mut rejected) = (0, 0);
    for (seed, share) in (0..20).zip([0.005, 0.02, 0.05, 0.1].into_iter().cycle()) {
        let (mut hot, mut exact) = (HotVideos::default(), [0; VIDEOS as usize]);
        for view in 0..u64::from(VIEWS) {
            // A few videos get most views, and there are far more videos than counters.
            let random = mix(seed << 32 | view);
            let video = (random as u32 % VIDEOS) >> ((random >> 32) % 9);
            exact[video as usize] += 1;
            hot.note(video, share, SimTime::ZERO);
        }
        hot.note(0, share, SimTime::from_ms(1_000));
        for (video, count) in (0..).zip(exact) {
            let excess = f64::from(count) - share * f64::from(VIEWS);
            // With 64 counters, Space-Saving is wrong by at most a 64th of all views.
            assert!(
                if hot.is_hot(video) { excess > 0.0 } else { excess <= f64::from(VIEWS) / 64.0 },
                "seed {seed}, video {video}"
            );
            found += u32::from(hot.is_hot(video));
            rejected += u32::from(count > 0 && !hot.is_hot(video));
        }
    }
    assert!(found > 40 && rejected > 1_000, "{found} hot, {rejected} not");
}

#[test]
fn a_video_is_hot_for_the_next_second_only() {
    let after = |pause_ms: u64| {
        let mut hot = HotVideos::default();
        hot.note(7, 0.5, SimTime::ZERO);
        hot.note(8, 0.5, SimTime::from_ms(pause_ms));
        hot.is_hot(7)
    };
    assert_eq!([999, 1_000, 1_999, 2_000].map(after), [false, true, true, false]);
}
