//! The MCP server. It caches scenarios under short ids, so that an assistant need not repeat them.

use super::call::{self, Call, Refusal};
use super::{McpOptions, designs, interview, tools};
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock, GetPromptRequestParams,
    GetPromptResponse, Implementation, ListPromptsResult, ListToolsResult, PaginatedRequestParams,
    ServerCapabilities, ServerConfig,
};
use rmcp::service::{RequestContext, ServerInitializeError};
use rmcp::{ErrorData, RoleServer, ServerHandler, ServiceExt};
use serde_json::Value;
use std::collections::VecDeque;
use std::io::{self, IsTerminal};
use std::path::PathBuf;
use tokio::sync::{Mutex, Semaphore};

/// Maximum number of concurrent tool calls. Further calls wait.
const CALLS_MAX: usize = 4;
/// Maximum number of cached scenario ids. The oldest is evicted first.
const IDS_MAX: usize = 1_000;

const INSTRUCTIONS: &str = "\
Faultline simulates data systems message by message (load balancers, services, caches, MySQL, Cassandra-like rings, \
Kafka-like logs) and finds the faults that break them. To model a system: read describe_format once, then make_design, \
run_scenario, find_break, explain. Results carry a short `id`: pass it as `scenario` to any tool. They also carry a `link` \
that shows the design running: give it to the user unchanged. A link to 127.0.0.1 opens while the user runs `faultline play`. \
Figures are those of a model: tell the user which settings you guessed. A promise that held in a search is not proven.";

struct Server {
    options: McpOptions,
    program: PathBuf,
    turns: Semaphore,
    /// The cached scenario ids with their links, newest first.
    ids: Mutex<VecDeque<(String, String)>>,
}

/// Serves one assistant until it closes standard input.
pub fn serve(options: McpOptions) -> io::Result<()> {
    if io::stdin().is_terminal() {
        eprintln!(
            "This command waits for an assistant; `faultline mcp --help` says how to connect one. Ctrl+C ends it."
        );
    }
    let program = std::env::current_exe()?;
    let server = Server { options, program, turns: Semaphore::new(CALLS_MAX), ids: Mutex::default() };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let served = runtime.block_on(async {
        let (stdio, output) = super::batches::stdio();
        let served = match server.serve(stdio).await {
            Ok(running) => running.waiting().await.map(drop).map_err(io::Error::other),
            Err(ServerInitializeError::ConnectionClosed(_)) => Ok(()),
            Err(error) => Err(io::Error::other(error)),
        };
        // An assistant that has gone reads no more output.
        drop(output.await);
        served
    });
    // A thread may still wait for standard input.
    runtime.shutdown_background();
    served
}

impl Server {
    async fn answer(&self, tool: String, mut arguments: Value) -> Result<Vec<String>, Refusal> {
        if let Some(id) = arguments["scenario"].as_str().filter(|text| designs::is_id(text)) {
            let ids = self.ids.lock().await;
            let (_, link) = ids.iter().find(|(own, _)| own == id).ok_or_else(|| {
                format!("the id `{id}` is not known; ids end with the server, so pass the link or the scenario itself")
            })?;
            arguments["scenario"] = link.as_str().into();
        }
        let _turn = self.turns.acquire().await?;
        let McpOptions { base_url, time_limit } = &self.options;
        let call = Call { tool, arguments, base_url: base_url.clone(), time_limit_s: *time_limit };
        let answer = call::ask(&self.program, &call).await?;
        let mut ids = self.ids.lock().await;
        for new in answer.ids {
            ids.retain(|(id, _)| *id != new.0);
            ids.push_front(new);
        }
        ids.truncate(IDS_MAX);
        Ok(answer.texts)
    }
}

impl ServerHandler for Server {
    fn get_info(&self) -> ServerConfig {
        ServerConfig::new(ServerCapabilities::builder().enable_prompts().enable_tools().build())
            .with_server_info(Implementation::new("faultline", env!("CARGO_PKG_VERSION")))
            .with_instructions(INSTRUCTIONS)
    }

    async fn list_prompts(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListPromptsResult, ErrorData> {
        Ok(ListPromptsResult::with_all_items(vec![interview::described()]))
    }

    async fn get_prompt(
        &self,
        request: GetPromptRequestParams,
        _: RequestContext<RoleServer>,
    ) -> Result<GetPromptResponse, ErrorData> {
        interview::prompt(&request)
            .map(Into::into)
            .map_err(|Refusal(why)| ErrorData::invalid_params(why, None))
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        Ok(ListToolsResult::with_all_items(tools::described()))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        tools::check_name(&request.name).map_err(|Refusal(why)| ErrorData::invalid_params(why, None))?;
        let answer = self.answer(request.name.to_string(), request.arguments.unwrap_or_default().into());
        let outcome = context.ct.run_until_cancelled(answer).await;
        let result = match outcome.unwrap_or_else(|| Err("the call was cancelled".into())) {
            Ok(texts) => CallToolResult::success(texts.into_iter().map(ContentBlock::text).collect()),
            Err(Refusal(why)) => CallToolResult::error(vec![ContentBlock::text(why)]),
        };
        Ok(result.into())
    }
}
