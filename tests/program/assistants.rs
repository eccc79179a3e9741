//! `faultline mcp` as an assistant meets it: the built program, spoken to over its standard input and output.

use crate::command_line::{Scratch, json_of, refused, small};
use faultline_content::presets;
use faultline_scenario::fault_model::{FaultModel, Kind};
use faultline_scenario::promise::Promise;
use faultline_session::link::ShareLink;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(120);
/// The first revision of the protocol that has no handshake.
const STATELESS: &str = "2026-07-28";

pub struct Assistant {
    server: Child,
    lines: Receiver<String>,
    last_id: u64,
}

impl Assistant {
    pub fn new(options: &[&str]) -> Assistant {
        let mut assistant = Assistant::without_handshake(options);
        assistant.shake_hands("2025-06-18");
        assistant
    }

    fn without_handshake(options: &[&str]) -> Assistant {
        let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
        command.arg("mcp").args(options).current_dir(std::env::temp_dir());
        let mut server = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("it starts");
        let (output, (tell, lines)) = (BufReader::new(server.stdout.take().expect("it is piped")), channel());
        thread::spawn(move || output.lines().map_while(Result::ok).try_for_each(|line| tell.send(line)));
        Assistant { server, lines, last_id: 0 }
    }

    fn shake_hands(&mut self, revision: &str) {
        let hello = json!({"protocolVersion": revision, "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}});
        let answer = self.ask("initialize", hello);
        assert_eq!(answer["result"]["serverInfo"]["name"], "faultline");
        assert_eq!(answer["result"]["protocolVersion"], revision);
        self.send(json!({"method": "notifications/initialized"}));
    }

    /// Sends a request that names its own revision, as every request does from 2026-07-28 on.
    fn ask_in(&mut self, revision: &str, method: &str, mut params: Value) -> Value {
        params["_meta"] = json!({
            "io.modelcontextprotocol/protocolVersion": revision, "io.modelcontextprotocol/clientCapabilities": {},
        });
        self.ask(method, params)
    }

    fn send(&mut self, mut message: Value) {
        message["jsonrpc"] = "2.0".into();
        writeln!(self.server.stdin.as_ref().expect("it is piped"), "{message}").expect("it listens");
    }

    fn begin(&mut self, method: &str, params: Value) -> u64 {
        self.last_id += 1;
        self.send(json!({"id": self.last_id, "method": method, "params": params}));
        self.last_id
    }

    pub fn ask(&mut self, method: &str, params: Value) -> Value {
        let id = self.begin(method, params);
        let answer: Value =
            serde_json::from_str(&self.lines.recv_timeout(PATIENCE).expect("it answers")).expect("JSON");
        assert_eq!(answer["id"], id, "{answer}");
        answer
    }

    fn text(&mut self, tool: &str, arguments: Value) -> Result<String, String> {
        let answer = self.ask("tools/call", json!({"name": tool, "arguments": arguments}));
        let text = answer["result"]["content"][0]["text"].as_str().expect("a text").to_string();
        assert!(text.len() < 9_000, "{tool} answers with {} bytes", text.len());
        if answer["result"]["isError"] == true { Err(text) } else { Ok(text) }
    }

    fn call(&mut self, tool: &str, arguments: Value) -> Value {
        serde_json::from_str(&self.text(tool, arguments).expect("no error")).expect("JSON")
    }
}

impl Drop for Assistant {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}

fn endless() -> Value {
    json!({"duration_ms": 14_400_000, "workload": {"rate_per_s": 5000, "keys": 100}, "clusters": [{"gossip_ring": {}}]})
}

#[test]
fn tools_and_prompts_work_without_a_handshake() {
    let mut assistant = Assistant::without_handshake(&[]);
    let mut result = |method: &str, params: Value| {
        let answer = assistant.ask_in(STATELESS, method, params);
        assert_eq!(answer["result"]["resultType"], "complete", "{method}: {answer}");
        answer["result"].clone()
    };
    let made = result("tools/call", json!({"name": "make_design", "arguments": {"scenario": "one-server"}}));
    let made: Value = serde_json::from_str(made["content"][0]["text"].as_str().unwrap()).unwrap();
    let read = result("tools/call", json!({"name": "read_scenario", "arguments": {"scenario": made["id"]}}));
    assert_eq!(read["isError"], false, "{read}");
    let prompt = result("prompts/get", json!({"name": "interview", "arguments": {"question": "payment"}}));
    assert!(prompt["messages"][0]["content"]["text"].is_string(), "{prompt}");

    for method in ["server/discover", "tools/list", "prompts/list"] {
        let cacheable = result(method, json!({}));
        assert!(cacheable["ttlMs"].is_u64() && cacheable["cacheScope"].is_string(), "{method}: {cacheable}");
    }
    let server = result("server/discover", json!({}));
    assert_eq!(server["_meta"]["io.modelcontextprotocol/serverInfo"]["name"], "faultline");
    assert!(server["capabilities"]["tools"].is_object() && server["instructions"].is_string(), "{server}");
}

#[test]
fn an_unknown_revision_is_refused_with_the_known_ones_and_the_client_can_try_again() {
    let mut assistant = Assistant::without_handshake(&[]);
    let refusal = assistant.ask_in("2099-01-01", "tools/list", json!({}));
    assert_eq!(refusal["error"]["code"], -32022, "{refusal}");
    assert!(refusal["error"]["data"]["supported"].as_array().unwrap().contains(&json!(STATELESS)));
    assert_eq!(assistant.ask("tools/list", json!({}))["error"]["code"], -32602, "no revision is named");
    assert!(assistant.ask_in(STATELESS, "tools/list", json!({}))["result"]["tools"].is_array());
}

#[test]
fn each_revision_with_a_handshake_works_also_after_a_probe() {
    for revision in ["2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25"] {
        let mut assistant = Assistant::without_handshake(&[]);
        let server = assistant.ask_in(STATELESS, "server/discover", json!({}));
        assert!(server["result"]["supportedVersions"].as_array().unwrap().contains(&json!(revision)));
        assistant.shake_hands(revision);
        let listed = &assistant.ask("tools/list", json!({}))["result"];
        assert!(listed["tools"].is_array() && listed["resultType"].is_null(), "{revision}: {listed}");
    }
}

#[test]
fn a_batch_gets_one_array_of_responses() {
    let mut assistant = Assistant::without_handshake(&[]);
    assistant.shake_hands("2025-03-26");
    let ping = |id: Value| json!({"jsonrpc": "2.0", "id": id, "method": "ping"});
    let notification = json!({"jsonrpc": "2.0", "method": "notifications/roots/list_changed"});
    for batch in [json!([notification]), json!([ping(json!(70)), notification, 5, ping(json!("b"))])] {
        writeln!(assistant.server.stdin.as_ref().expect("it is piped"), "{batch}").expect("it listens");
    }
    let mut answers: Vec<Value> =
        serde_json::from_str(&assistant.lines.recv_timeout(PATIENCE).expect("it answers")).expect("a list");
    answers.sort_by_key(|answer| answer["id"].to_string());
    let ids =
        Vec::from_iter(answers.iter().map(|answer| (answer["id"].clone(), answer["result"].is_object())));
    assert_eq!(ids, [(json!("b"), true), (json!(70), true), (Value::Null, false)]);
    assert!(assistant.ask("ping", json!({}))["result"].is_object(), "single messages go on");
}

#[test]
fn the_example_of_the_guide_is_run_broken_and_explained() {
    let mut assistant = Assistant::new(&["--time-limit", "100"]);
    let guide = assistant.text("describe_format", json!({})).expect("a guide");
    let example = guide.split("```").nth(1).expect("an example").trim_start_matches("json");
    let made =
        assistant.call("make_design", json!({"scenario": example, "set": {"workload.rate_per_s": 20}}));
    assert!(made["nodes"]["Today"].to_string().contains("db-mysql-1-2"), "{made}");
    let link = made["link"].as_str().expect("a link");
    assert!(link.starts_with("http://127.0.0.1:8080/#1.") && link.len() < 600, "{link}");

    let run =
        assistant.call("run_scenario", json!({"scenario": made["id"], "more": ["ledger"], "seed": null}));
    let scratch = Scratch::new("assistant");
    let file =
        scratch.file("shop.json", assistant.call("read_scenario", json!({"scenario": link})).to_string());
    for same in [link, &file] {
        let report = json_of(&["run", same, "--json"]);
        assert_eq!(run["trace_hash"], report["trace_hash"]);
        assert_eq!(run["designs"][0]["ledger"], report["clusters"][0]["ledger"]);
    }

    let found = assistant.call("find_break", json!({"scenario": made["id"]}));
    assert_eq!(found["verdict"], "broken", "{found}");
    let replay = assistant.call("run_scenario", json!({"scenario": found["link"]}));
    assert!(replay["designs"][0]["lost_acknowledged_writes"].as_u64() > Some(0), "{replay}");
    let why = assistant.call("explain", json!({"scenario": found["id"]}));
    assert!(why["explained"]["steps"].to_string().contains("db-mysql-1-1"), "{why}");

    let set = json!({"clusters[0].design.parts.db.database": {}});
    let alone = assistant.call("make_design", json!({"scenario": made["id"], "set": set}));
    assert_eq!(
        assistant.call("find_break", json!({"scenario": alone["id"], "schedules": 3}))["verdict"],
        "held"
    );
}

#[test]
fn find_break_describes_every_promise_fault_model_and_kind_of_fault() {
    let tools = Assistant::new(&[]).ask("tools/list", json!({}));
    let tool = tools["result"]["tools"].as_array().unwrap().iter().find(|tool| tool["name"] == "find_break");
    let assert_lists = |argument: &str, name: &str| {
        let help = tool.unwrap()["inputSchema"]["properties"][argument]["description"].as_str().unwrap();
        let mut words = help.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
        assert!(words.any(|word| word == name), "{name} is missing from: {help}");
    };
    for promise in Promise::ALL {
        assert_lists("promise", promise.to_string().split(':').next().unwrap());
    }
    for (name, _, _) in FaultModel::ready_made() {
        assert_lists("faults", name);
    }
    for kind in Kind::ALL {
        assert_lists("faults", json!(kind).as_str().unwrap());
    }
}

#[test]
fn a_script_is_played_and_its_answers_come_back() {
    let scenario = json!({"version": 1, "name": "one-write", "title": "One write",
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": {"database": {}}}, "wires": [["people", "db"]]}}],
        "script": {"rows": [["price", 10]], "steps": [["ada", "write", "price", 12], ["bob", "read", "price"]]}});
    let played = Assistant::new(&[]).call("run_script", json!({"scenario": scenario}));
    assert_eq!(played["designs"][0]["answers"], json!([{"matched": 1}, {"value": 12}]), "{played}");
}

#[test]
fn a_short_link_holds_the_very_same_scenario() {
    let mut assistant = Assistant::new(&["--base-url", "https://example.org/lab/"]);
    for name in ["store-later", "split-brain", "count-views"] {
        let answer = assistant.call("get_link", json!({"scenario": name, "at_ms": 500}));
        let link = answer["link"].as_str().and_then(|link| link.strip_prefix("https://example.org/lab/#"));
        let run = ShareLink::decode(link.expect("it leads to the page")).expect("it opens");
        assert_eq!(Ok(run.scenario), presets::find(name).expect("it is there").scenario());
        assert_eq!(run.at.map(|at| at.0), Some(500_000_000));
        assert!(link.is_some_and(|link| link.ends_with("@500")), "the page needs it to go to that moment");
    }
    refused(&["mcp", "--base-url", "example.org"], &["such as https://"]);
}

#[test]
fn the_format_is_learnt_in_small_pieces() {
    let mut assistant = Assistant::new(&[]);
    let tools = assistant.ask("tools/list", json!({})).to_string();
    assert!(tools.len() < 12_000 && !tools.contains("$ref"), "{tools}");
    let models = faultline_scenario::fault_model::FaultModel::ready_made().map(|(name, ..)| name.to_string());
    for name in faultline_scenario::promise::Promise::ALL.iter().map(ToString::to_string).chain(models) {
        assert!(tools.contains(&name), "find_break does not offer {name}");
    }
    for (topic, told) in [
        ("database", "- replicas: integer 0..5 = 0."),
        ("replication", "{semi_synchronous: {"),
        ("faults", "{crash: {disk_lost?: boolean, nodes: Selector}}"),
        ("workload", "rate_per_s"),
        ("wires", "write_behind"),
        ("Kafka", "differs"),
        ("redis", "\"kind\":\"cache\""),
        ("Valkey", "a part of the kind cache"),
        ("PostgreSQL 17", "deadlock_timeout"),
        ("MariaDB", "a part of the kind database"),
        ("nginx", "\"kind\":\"load_balancer\""),
    ] {
        let text = assistant.text("describe_format", json!({"topic": topic})).expect("a topic");
        assert!(text.contains(told), "{topic}: {text}");
    }
    let listed = assistant.text("list_scenarios", json!({"about": "Cache"})).expect("a list");
    assert!(listed.contains("with-a-cache") && !listed.contains("one-server"), "{listed}");
}

#[test]
fn numbers_and_lists_may_come_as_texts() {
    let mut assistant = Assistant::new(&[]);
    let plain = assistant.call("run_scenario", json!({"scenario": small(), "seed": 2, "more": ["cost"]}));
    let quoted =
        assistant.call("run_scenario", json!({"scenario": small(), "seed": "2", "more": "[\"cost\"]"}));
    assert_eq!(quoted, plain);
    let refusal = assistant.text("run_scenario", json!({"scenario": small(), "seed": "two"}));
    assert!(refusal.is_err_and(|why| why.contains("seed")));
}

#[test]
fn errors_say_how_to_mend_the_call() {
    let mut assistant = Assistant::new(&[]);
    for (tool, arguments, advice) in [
        ("describe_format", json!({"topic": "databse"}), "did you mean `database`?"),
        ("run_scenario", json!({"scenario": "one-server", "sead": 1}), "did you mean `seed`?"),
        ("run_scenario", json!({"scenario": "shop.json"}), "read no files"),
        ("run_scenario", json!({"scenario": "shop@00000000"}), "pass the link"),
        ("run_scenario", json!({"scenario": small(), "more": ["costs"]}), "did you mean `cost`?"),
        ("make_design", json!({"scenario": "one-server", "set": {"workload.reads": 90}}), "from 0 to 1"),
        ("make_design", json!({"scenario": {"parts": {}}}), "a design alone"),
        ("find_break", json!({"scenario": small()}), "choose one with `cluster`"),
        ("find_break", json!({"scenario": "one-server", "promise": "fast"}), "p99-below"),
        ("explain", json!({"scenario": small(), "from_ms": 9000}), "below 2000"),
        ("get_link", json!({"scenario": small(), "at_ms": 9000}), "after the end"),
    ] {
        let message = assistant.text(tool, arguments).expect_err("it is refused");
        assert!(message.contains(advice), "{tool}: {message}");
    }
    assert_eq!(assistant.ask("tools/call", json!({"name": "run"}))["error"]["code"], -32602);
}

#[test]
fn work_ends_at_the_time_limit() {
    let mut assistant = Assistant::new(&["--time-limit", "1"]);
    let message = assistant.text("run_scenario", json!({"scenario": endless()})).expect_err("it is too long");
    assert!(message.contains("time limit of 1 s"), "{message}");
    let design =
        json!({"parts": {"people": {"users": {}}, "db": {"database": {}}}, "wires": [["people", "db"]]});
    let scenario =
        json!({"workload": {"rate_per_s": 10, "keys": 10, "reads": 0.5}, "clusters": [{"design": design}]});
    let found = assistant.call("find_break", json!({"scenario": scenario, "schedules": 100_000}));
    assert!(found["verdict"] == "unknown" && found["stopped_early"].is_string(), "{found}");
}

#[test]
fn cancelled_calls_make_room_and_no_work_outlives_the_server() {
    let mut assistant = Assistant::new(&["--time-limit", "300"]);
    let call = json!({"name": "run_scenario", "arguments": {"scenario": endless()}});
    // These take all turns, and the last one is never cancelled.
    let ids = [(); 4].map(|()| assistant.begin("tools/call", call.clone()));
    assistant.ask("ping", json!({}));
    for id in &ids[..3] {
        assistant.send(json!({"method": "notifications/cancelled", "params": {"requestId": id}}));
    }
    assistant.text("list_scenarios", json!({})).expect("it gets a turn");
    // All processes of the server share its standard error, which closes when the last one has ended.
    let (mut log, (tell, closed)) = (assistant.server.stderr.take().expect("it is piped"), channel());
    drop(assistant);
    thread::spawn(move || tell.send(log.read_to_end(&mut Vec::new()).is_ok()));
    assert_eq!(closed.recv_timeout(PATIENCE), Ok(true), "a run goes on");
}

#[test]
fn a_compose_file_becomes_a_scenario_that_other_tools_take() {
    let mut assistant = Assistant::new(&[]);
    let made = assistant.call("import_compose", json!({"compose": crate::exchange::COMPOSE}));
    assert!(made["left_out"][0].as_str().unwrap().starts_with("traces:"), "{made}");
    let read = assistant.text("read_scenario", json!({"scenario": made["link"]})).unwrap();
    assert!(read.contains("receipts") && !read.contains("hunter2"), "{read}");
    assert!(
        assistant
            .text("import_compose", json!({"compose": "compose.yaml"}))
            .unwrap_err()
            .contains("`services`")
    );
}

#[test]
fn a_prompt_conducts_an_interview_with_the_rubric_and_real_runs() {
    let mut assistant = Assistant::new(&[]);
    assert_eq!(assistant.ask("prompts/list", json!({}))["result"]["prompts"][0]["name"], "interview");
    let mut prompt = |question: &str| {
        assistant.ask("prompts/get", json!({"name": "interview", "arguments": {"question": question}}))
    };
    assert!(prompt("paymnet")["error"]["message"].as_str().unwrap().contains("payment"));
    let text = prompt("payment")["result"]["messages"][0]["content"]["text"].as_str().unwrap().to_string();
    let rubric: Value = serde_json::from_str(text.lines().last().unwrap()).unwrap();
    assert!(!text.contains("asked.") && rubric["deep_dives"][2]["staff"][0].is_string(), "{text}");

    let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "psp": {"third_party": {}}});
    let design = json!({"parts": parts, "wires": [["people", "app"], ["app", "db"], {"from": "app", "to": "psp", "data": ["outbox"]}]});
    let arguments = json!({"question": "payment", "design": design, "dive": rubric["deep_dives"][0]["name"]});
    let judged = assistant.call("judge_interview_design", arguments);
    assert!(
        judged["grade"] == "wrong" && judged["link"].as_str().unwrap().starts_with("http://127.0.0.1:8080/#"),
        "{judged}"
    );
}
