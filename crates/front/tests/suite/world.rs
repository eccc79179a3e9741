//! A small world of real nodes among stubs, whose messages the test scripts. Every message takes 1 ms.
//!
//! A stub only records what it receives. A step's expected result is the list of what the stubs received.

use faultline_engine::{
    Context, DiskImage, Distribution, Message, NodeId, Output, Process, SimDuration, SimTime, Stream,
    Transport, World,
};
use faultline_event_log::message::{LogEvent, LogMessage, LogTimer, LogToken};
use faultline_event_log::record::LogRecord;
use faultline_front::application::SagaRecord;
use faultline_front::balancer::Balancer;
use faultline_front::cache::CacheNode;
use faultline_front::consumer::Consumer;
use faultline_front::edge::Edge;
use faultline_front::feed::FeedMessage;
use faultline_front::journal::{Journal, JournalRecord};
use faultline_front::message::{FrontEvent, FrontMessage, FrontTimer, FrontToken};
use faultline_front::queue::Queue;
use faultline_test_worlds::conversions;
use faultline_test_worlds::small_world::{machine, network};
use faultline_workload::heartbeat::Heartbeat;
use faultline_workload::operation::{
    KeyId, OperationId, OperationKind, Request, Response, Selected, Versioned,
};
use faultline_workload::route::{Topology, Way};
use faultline_workload::statement::Statement;
use faultline_workload::steps::{Stepped, Steps};
use std::rc::Rc;

/// The stubs: a client and two backends.
pub const CLIENT: NodeId = NodeId(0);
pub const A: NodeId = NodeId(1);
pub const B: NodeId = NodeId(2);
/// The first real node, to which the stubs send.
pub const SUBJECT: NodeId = NodeId(3);

#[derive(Clone)]
pub enum Node {
    Stub,
    Balancer(Box<Balancer>),
    Cache(Box<CacheNode>),
    Edge(Box<Edge>),
    Queue(Box<Queue>),
    Consumer(Box<Consumer>),
}

/// One type for all messages, outputs and disk records.
#[derive(Clone)]
pub enum Packet {
    Request(Request),
    Response(Response),
    Front(FrontMessage),
    Feed(FeedMessage),
    Unused,
}

/// One type for timers and completion tokens.
#[derive(Clone, Copy)]
pub enum Wake {
    Timer(FrontTimer),
    Token(FrontToken),
    Unused,
}

conversions! { Packet:
    Request => Packet::Request,
    Response => Packet::Response,
    FrontMessage => Packet::Front,
    FeedMessage => Packet::Feed,
    Heartbeat | Selected | Steps | Stepped | Statement | FrontEvent | SagaRecord | JournalRecord => |_| Packet::Unused,
    LogMessage | LogEvent | LogRecord => |_| Packet::Unused,
}
conversions!(Wake: FrontTimer => Wake::Timer, FrontToken => Wake::Token, LogTimer | LogToken => |_| Wake::Unused);

impl Message for Packet {
    fn transport(&self) -> Transport {
        Transport::Pooled
    }

    fn class(&self) -> u8 {
        0
    }

    fn bytes(&self) -> u32 {
        100
    }
}

impl Output for Packet {
    fn word(&self) -> u64 {
        0
    }
}

#[derive(Clone, Default)]
pub struct NoDisk;

impl DiskImage for NoDisk {
    type Record = Packet;

    fn apply(&mut self, _: Packet) {}
}

impl Process for Node {
    type Message = Packet;
    type Timer = Wake;
    type Token = Wake;
    type Disk = NoDisk;
    type Output = Packet;
    type Control = (NodeId, Packet);

    fn on_start(&mut self, _: &NoDisk, ctx: &mut Context<Self>) {
        match self {
            Node::Stub => {}
            Node::Balancer(balancer) => balancer.on_start(ctx),
            Node::Cache(cache) => cache.on_start(ctx),
            Node::Edge(edge) => edge.on_start(ctx),
            Node::Queue(queue) => queue.on_start(&Journal::default(), ctx),
            Node::Consumer(consumer) => consumer.on_start(&Journal::default(), ctx),
        }
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Context<Self>) {
        match (self, packet) {
            (Node::Stub, packet) => ctx.output(packet),
            (Node::Balancer(node), Packet::Request(request)) => node.on_request(from, (request, None), ctx),
            (Node::Balancer(node), Packet::Response(response)) => node.on_response(from, response, ctx),
            (Node::Balancer(node), Packet::Front(message)) => node.on_message(from, message, ctx),
            (Node::Cache(node), Packet::Front(message)) => node.on_message(from, message, ctx),
            (Node::Edge(node), Packet::Request(request)) => node.on_request(from, (request, None), ctx),
            (Node::Edge(node), Packet::Response(response)) => node.on_response(response, ctx),
            (Node::Queue(node), Packet::Request(request)) => node.on_request(from, request, ctx),
            (Node::Queue(node), Packet::Feed(message)) => node.on_message(from, &message, ctx),
            (Node::Consumer(node), Packet::Feed(message)) => node.on_feed_from(from, message, ctx),
            (Node::Consumer(node), Packet::Response(response)) => node.on_response(from, &response, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Self>) {
        match (self, wake) {
            (Node::Balancer(balancer), Wake::Timer(timer)) => balancer.on_timer(timer, ctx),
            (Node::Edge(edge), _) => edge.time_out(ctx),
            (Node::Queue(queue), _) => queue.on_tick(ctx),
            (Node::Consumer(consumer), Wake::Timer(timer)) => consumer.on_timer(timer, ctx),
            (Node::Consumer(consumer), Wake::Token(token)) => consumer.on_token(token, ctx),
            _ => {}
        }
    }

    fn on_done(&mut self, wake: Wake, ctx: &mut Context<Self>) {
        self.on_timer(wake, ctx);
    }

    fn on_shed(&mut self, _: NodeId, _: Packet, _: &mut Context<Self>) {}

    fn on_broken(&mut self, _: NodeId, _: &mut Context<Self>) {}

    fn on_control(&mut self, (to, packet): (NodeId, Packet), ctx: &mut Context<Self>) {
        ctx.send(to, packet);
    }

    fn service_time(&self, _: NodeId, _: &Packet, _: SimDuration, _: &mut Stream) -> SimDuration {
        SimDuration::ZERO
    }
}

pub fn ms(count: u64) -> SimDuration {
    SimDuration::from_ms(count)
}

pub fn way_to(node: NodeId) -> Rc<Way> {
    Rc::new(Way { endpoints: vec![node], topology: Rc::new(Topology::any_of(1)), ..Way::default() })
}

pub struct Script {
    world: World<Node>,
    requests: u64,
    /// The latest request that each stub has received, and its sender.
    latest: [Option<(NodeId, OperationId)>; 3],
}

impl Script {
    pub fn new(real: Vec<Node>) -> Script {
        let nodes = vec![Node::Stub; 3].into_iter().chain(real).enumerate();
        let nodes = nodes.map(|(at, node)| (machine(&format!("node-{at}"), 1, 256), node)).collect();
        let world = World::new(1, network(Distribution::constant_ms(1.0)), nodes);
        let mut script = Script { world, requests: 0, latest: [None; 3] };
        script.wait(0, ""); // Starts the nodes.
        script
    }

    /// Runs for a time, and checks what the stubs have received.
    #[track_caller]
    pub fn wait(&mut self, duration_ms: u64, expected: &str) {
        let mut received = Vec::new();
        // The last real node is the one that calls the backends.
        let caller = NodeId(self.world.node_count() as u16 - 1);
        self.world.run_until(self.world.now() + ms(duration_ms), &mut |_, node: NodeId, packet| {
            let stub = usize::from(node.0);
            if let Packet::Request(request) = &packet {
                self.latest[stub] = Some((caller, request.id));
            }
            received.extend(describe(&packet).map(|text| format!("{}: {text}", ["client", "A", "B"][stub])));
        });
        received.sort();
        assert_eq!(
            received.join(", "),
            expected,
            "the stubs received other messages by {:?}",
            self.world.now()
        );
    }

    #[track_caller]
    fn send_to(&mut self, from: NodeId, to: NodeId, packet: Packet, expected: &str) {
        self.world.control(from, (to, packet), &mut |_: SimTime, _, _| {});
        self.wait(10, expected);
    }

    /// Sends a message from a stub to the subject, and runs for 10 ms.
    #[track_caller]
    pub fn send(&mut self, from: NodeId, message: FrontMessage, expected: &str) {
        self.send_to(from, SUBJECT, message.into(), expected);
    }

    /// Sends a request of the client with this number, and runs for 10 ms.
    #[track_caller]
    pub fn request(&mut self, client: u32, kind: OperationKind, key: KeyId, expected: &str) {
        self.requests += 1;
        let request = Request::point(OperationId::new(client, self.requests), kind, key, 10);
        self.send_to(CLIENT, SUBJECT, request.into(), expected);
    }

    #[track_caller]
    pub fn read(&mut self, key: KeyId, expected: &str) {
        self.request(0, OperationKind::Read, key, expected);
    }

    #[track_caller]
    pub fn write(&mut self, key: KeyId, expected: &str) {
        self.request(0, OperationKind::Write, key, expected);
    }

    /// Answers a backend's latest request with a value, and runs for 10 ms.
    #[track_caller]
    pub fn answer(&mut self, backend: NodeId, number: i32, expected: &str) {
        let (caller, id) = self.latest[usize::from(backend.0)].take().expect("the backend has a request");
        self.send_to(backend, caller, Response::ok(id, Versioned::initial(number), 10).into(), expected);
    }
}

fn describe(packet: &Packet) -> Option<String> {
    Some(match packet {
        Packet::Request(request) => format!("{} {}", request.kind.name(), request.key),
        Packet::Response(response) if !response.outcome.is_ok() => format!("{:?}", response.outcome),
        Packet::Response(response) if response.bytes == 0 => "ok".to_string(),
        Packet::Response(response) => format!("value {}", response.result.number.unwrap_or(0)),
        Packet::Front(FrontMessage::Found { cell: Some(cell), .. }) => {
            format!("hit {}", cell.content.number.unwrap_or(0))
        }
        Packet::Front(FrontMessage::Found { cell: None, .. }) => "miss".to_string(),
        Packet::Front(FrontMessage::Done { .. }) => "done".to_string(),
        Packet::Front(FrontMessage::Check { round }) => format!("check {round}"),
        Packet::Front(FrontMessage::Count { .. }) => "count".to_string(),
        Packet::Front(other) => format!("{other:?}"),
        Packet::Feed(_) | Packet::Unused => return None,
    })
}
