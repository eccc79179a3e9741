mod drawn;
mod election_times;
mod group;
mod situations;
