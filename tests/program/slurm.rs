//! Runs the manual's recipe for a sweep on a Slurm cluster of one node, which the test starts.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, out, small};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

struct Daemon(Child);

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Only this user can read the key of MUNGE, and so submit jobs.
fn configuration(folder: &str) -> String {
    let word = |program, flag| out(&Command::new(program).arg(flag).output().unwrap()).trim().to_string();
    let (host, user) = (word("hostname", "-s"), word("id", "-un"));
    let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [controller, node] = listeners.map(|listener| listener.local_addr().unwrap().port());
    format!(
        "ClusterName=test
        SlurmctldHost={host}(127.0.0.1)
        SlurmctldPort={controller}
        SlurmdPort={node}
        SlurmUser={user}
        SlurmdUser={user}
        AuthInfo=socket={folder}/munge
        StateSaveLocation={folder}/state
        SlurmdSpoolDir={folder}/spool
        SlurmctldPidFile={folder}/slurmctld.pid
        SlurmdPidFile={folder}/slurmd.pid
        ProctrackType=proctrack/linuxproc
        TaskPlugin=task/none
        MpiDefault=none
        MailProg=/bin/true
        SelectType=select/cons_tres
        SelectTypeParameters=CR_CPU
        SlurmdParameters=config_overrides
        SchedulerParameters=batch_sched_delay=0,sched_min_interval=0
        NodeName=one NodeAddr=127.0.0.1 NodeHostname={host} CPUs=4
        PartitionName=all Nodes=one Default=YES\n"
    )
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_recipe_for_slurm_gives_the_table_of_one_sweep() {
    if !Path::new("/usr/sbin/slurmctld").exists() {
        return println!("skipped: there is no Slurm; Debian has it in slurmctld, slurmd and slurm-client");
    }
    let folder = Scratch::new("slurm");
    let scenario = folder.file("mine.json", small().to_string());
    let settings = folder.file("slurm.conf", configuration(folder.0.to_str().unwrap()));
    let programs = Path::new(env!("CARGO_BIN_EXE_faultline")).parent().unwrap();
    let path = format!("{}:{}:/usr/sbin", programs.display(), env::var("PATH").unwrap());
    let shell = |line: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-ec", line]).current_dir(&folder.0);
        shell.env("PATH", &path).env("SLURM_CONF", &settings).env("SBATCH_WAIT", "1");
        shell
    };
    let start = |line: &str, check: &str| {
        let daemon = Daemon(shell(&format!("exec {line}")).stdout(Stdio::null()).spawn().unwrap());
        let is_up = |_| {
            thread::sleep(Duration::from_millis(500));
            shell(check).output().unwrap().status.success()
        };
        assert!((0..60).any(is_up), "{line} did not start");
        daemon
    };
    assert!(shell("mungekey --create --keyfile munge.key").status().unwrap().success());
    let files = "--socket $PWD/munge --key-file $PWD/munge.key --pid-file $PWD/pid --seed-file $PWD/seed";
    let _munge = start(&format!("munged --foreground --force {files}"), "test -S munge");
    let _controller = start("slurmctld -D", "sinfo");
    let _node = start("slurmd -D -N one", "sinfo --noheader --format %T | grep -x idle");

    let manual = fs::read_to_string(root().join("docs/command-line.md")).unwrap();
    let recipe = &manual[manual.find("sbatch ").unwrap()..];
    let output = shell(recipe.split_once("```").unwrap().0).output().unwrap();
    assert!(output.status.success(), "{}", error(&output));
    let whole = out(&faultline(&["sweep", &scenario, "--seeds", "1..100"]));
    assert_eq!(whole.lines().count(), 101);
    assert_eq!(fs::read_to_string(folder.path("sweep.csv")).unwrap(), whole);
}
