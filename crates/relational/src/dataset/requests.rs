//! Turns the texts of a request into its steps.
//!
//! A parameter is `?`, `$1` or `:name`. A name stands for one value in the whole request. If an earlier statement
//! returns a column of that name, it is that column's value in the first row.

use super::arguments::{Draw, Uses};
use super::{Tables, at_line};
use crate::Dialect;
use crate::bind::{Bound, Main};
use crate::error::{Result, fail, refuse, shortened};
use crate::expr::Expr;
use crate::parse::{Parsed, is_word, parse_tokens, tokenize};
use crate::program::Statement;
use crate::types::Type;
use faultline_rows::database::SourceError;
use faultline_rows::program::Program;
use faultline_rows::request::{Prepared, Step};
use faultline_rows::value::{Row, Value};
use sqlparser::ast;
use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::{Token, TokenWithSpan};
use std::rc::Rc;

const STEPS_MAX: usize = 48;
/// The value of a parameter after `LIMIT` or `OFFSET`.
const PAGE_ROWS: u32 = 20;
const PARAMETERS_MAX: usize = 1_000;

/// The text before each parameter of a statement, and that after the last.
type Pieces = Vec<(String, Option<usize>)>;

pub struct Request {
    pub steps: Rc<[Step]>,
    /// The statement of each step that runs one.
    pub statements: Vec<Rc<Template>>,
    pub draws: Vec<Draw>,
}

#[derive(Debug)]
pub struct Template {
    dialect: Dialect,
    parsed: Rc<Parsed>,
    pieces: Pieces,
    /// The type of each parameter of the request.
    types: Rc<[Type]>,
}

impl Template {
    pub fn statement(&self, arguments: &[Value]) -> Statement {
        let typed = |(value, ty): (&Value, &Type)| {
            if value.is_null() { Expr::null() } else { Expr::constant(value.clone(), ty.clone()) }
        };
        let arguments = arguments.iter().zip(self.types.iter()).map(typed).collect();
        Statement::prepared(Rc::clone(&self.parsed), arguments, self.dialect)
    }
}

impl Prepared for Template {
    fn needs_primary(&self) -> bool {
        self.statement(&[]).needs_primary()
    }

    fn program(&self, arguments: Row) -> Rc<dyn Program> {
        Rc::new(self.statement(&arguments))
    }

    fn text(&self, arguments: &[Value]) -> String {
        let literal = |value: &Value| match value {
            Value::Null => "NULL".to_string(),
            Value::Bool(truth) => truth.to_string(),
            _ if value.as_double().is_some() => value.to_string(),
            _ => format!("'{}'", value.to_string().replace('\'', "''")),
        };
        let piece = |(text, parameter): &(String, Option<usize>)| {
            text.clone() + &parameter.and_then(|own| arguments.get(own)).map(literal).unwrap_or_default()
        };
        self.pieces.iter().map(piece).collect()
    }

    fn bytes(&self) -> u32 {
        self.pieces.iter().map(|(text, _)| text.len() as u32 + 8).sum()
    }
}

/// A step whose parameters have no types yet.
enum Draft {
    Run {
        parsed: Rc<Parsed>,
        pieces: Pieces,
        columns: Vec<(String, Type)>,
        keeps: Vec<(usize, usize)>,
        origin: (usize, usize),
    },
    Other(Step),
}

struct Preparer<'t> {
    tables: &'t Tables,
    drafts: Vec<Draft>,
    /// The name of each parameter. It is empty for a `?`, and for a `$1` whose statement is over.
    names: Vec<String>,
    uses: Uses<'t>,
    is_in_transaction: bool,
}

impl Request {
    pub(super) fn prepare(
        tables: &Tables,
        request: usize,
        texts: &[String],
    ) -> std::result::Result<Request, SourceError> {
        let located = |(text, line): (usize, usize), error| SourceError {
            place: Some((request, text)),
            ..at_line(line, error)
        };
        let mut own = Preparer {
            tables,
            drafts: Vec::new(),
            names: Vec::new(),
            uses: Uses::new(tables),
            is_in_transaction: false,
        };
        for (index, text) in texts.iter().enumerate() {
            let tokens = tokenize(&text.replace("\r\n", "\n").replace('\r', "\n"), tables.dialect)
                .map_err(|error| located((index, 1), error))?;
            for tokens in tokens.split(|own| own.token == Token::SemiColon) {
                if let Some(first) = tokens.iter().position(|own| !matches!(own.token, Token::Whitespace(_)))
                {
                    let origin = (index, tokens[first].span.start.line as usize);
                    own.add(&tokens[first..], origin).map_err(|error| located(origin, error))?;
                }
            }
        }
        own.check_end().map_err(|error| located((texts.len() - 1, 1), error))?;
        let (draws, types): (Vec<Draw>, Vec<Type>) = own.uses.draws(own.names.len()).into_iter().unzip();
        let (types, mut statements, mut steps) = (Rc::<[Type]>::from(types), Vec::new(), Vec::new());
        let sample = Vec::from_iter(draws.iter().map(|draw| draw.value(0, 0, true)));
        for draft in own.drafts {
            steps.push(match draft {
                Draft::Other(step) => step,
                Draft::Run { parsed, pieces, keeps, origin, .. } => {
                    let template = Rc::new(Template {
                        dialect: tables.dialect,
                        parsed,
                        pieces,
                        types: Rc::clone(&types),
                    });
                    template
                        .statement(&sample)
                        .bound(&tables.schema)
                        .map_err(|error| located(origin, error))?;
                    statements.push(Rc::clone(&template));
                    Step::Run { statement: template, keeps }
                }
            });
        }
        Ok(Request { steps: steps.into(), statements, draws })
    }
}

fn returned_columns(bound: &Bound) -> Vec<(String, Type)> {
    match &bound.main {
        Main::Query(query) => query.columns.clone(),
        Main::Modify(modify) => {
            modify.returning.iter().flatten().map(|(name, value)| (name.clone(), value.ty.clone())).collect()
        }
    }
}

impl Preparer<'_> {
    fn check_end(&self) -> Result<()> {
        if self.is_in_transaction {
            fail!(IN_TRANSACTION, "the request has a BEGIN without a COMMIT");
        } else if !self.drafts.iter().any(|draft| matches!(draft, Draft::Run { .. })) {
            fail!(SYNTAX, "a request needs a SELECT, INSERT, UPDATE or DELETE");
        }
        Ok(())
    }

    /// Returns the parameter of a name, which is new if the request has not used that name.
    fn parameter(&mut self, name: &str) -> Result<usize> {
        if let Some(known) =
            self.names.iter().position(|own| own.eq_ignore_ascii_case(name) && !name.is_empty())
        {
            return Ok(known);
        } else if self.names.len() == PARAMETERS_MAX {
            fail!(LIMIT, "a request can have at most {PARAMETERS_MAX} parameters");
        }
        let parameter = self.names.len();
        self.names.push(name.to_string());
        for draft in self.drafts.iter_mut().rev() {
            if let Draft::Run { columns, keeps, .. } = draft
                && let Some(column) =
                    columns.iter().position(|(own, _)| own.eq_ignore_ascii_case(name) && !name.is_empty())
            {
                keeps.push((column, parameter));
                self.uses.set_returned(parameter, &columns[column].1);
                break;
            }
        }
        Ok(parameter)
    }

    /// Gives the parameters of a statement the names `#0`, `#1` and so on. Also returns its text in pieces.
    fn renamed(&mut self, tokens: &[TokenWithSpan]) -> Result<(Vec<TokenWithSpan>, Pieces)> {
        let (mut renamed, mut pieces, mut text) = (Vec::<TokenWithSpan>::new(), Vec::new(), String::new());
        let mut rest = tokens.iter().peekable();
        while let Some(TokenWithSpan { token, span }) = rest.next() {
            // After a value, PostgreSQL's `?` is an operator, and `:` belongs to a slice.
            let follows_value = renamed.last().is_some_and(|last| match &last.token {
                Token::Word(word) => word.keyword == Keyword::NoKeyword,
                own => matches!(
                    own,
                    Token::RParen | Token::RBracket | Token::Number(..) | Token::SingleQuotedString(_)
                ),
            });
            let name = match token {
                Token::Whitespace(_) => {
                    text.extend((!text.ends_with(' ')).then_some(' '));
                    continue;
                }
                Token::Placeholder(name) => Some(name.trim_start_matches('?').to_string()),
                Token::Question if !follows_value => Some(String::new()),
                Token::Word(word)
                    if word.value.strip_prefix('$').is_some_and(|own| own.parse::<u16>().is_ok()) =>
                {
                    Some(word.value.clone())
                }
                Token::Colon if !follows_value => rest
                    .next_if(|next| matches!(next.token, Token::Word(_)))
                    .map(|word| word.token.to_string()),
                _ => None,
            };
            let is_count = match &renamed[..] {
                [.., word, _, comma] if comma.token == Token::Comma => is_word(word, "LIMIT"),
                [.., word] => is_word(word, "LIMIT") || is_word(word, "OFFSET"),
                [] => false,
            };
            let count = Token::Number(PAGE_ROWS.to_string(), false);
            let (token, name) = if is_count && name.is_some() { (&count, None) } else { (token, name) };
            renamed.push(TokenWithSpan {
                span: *span,
                token: match name.map(|name| self.parameter(&name)).transpose()? {
                    Some(parameter) => {
                        pieces.push((std::mem::take(&mut text), Some(parameter)));
                        Token::Placeholder(format!("#{parameter}"))
                    }
                    None => {
                        text += &token.to_string();
                        token.clone()
                    }
                },
            });
        }
        pieces.push((text.trim_end().to_string(), None));
        self.names.iter_mut().filter(|name| name.starts_with('$')).for_each(String::clear);
        Ok((renamed, pieces))
    }

    fn add(&mut self, tokens: &[TokenWithSpan], origin: (usize, usize)) -> Result<()> {
        if self.drafts.len() == STEPS_MAX {
            fail!(LIMIT, "a request can have at most {STEPS_MAX} statements");
        }
        let (dialect, (tokens, pieces)) = (self.tables.dialect, self.renamed(tokens)?);
        let is = |words: &[&str]| {
            tokens.len() == words.len() && tokens.iter().zip(words).all(|(own, word)| is_word(own, word))
        };
        if is_word(&tokens[0], "REQUIRE") {
            let wants_row = is(&["REQUIRE", "ROW"]);
            if !wants_row && !is(&["REQUIRE", "NO", "ROW"])
                || !matches!(self.drafts.last(), Some(Draft::Run { .. }))
            {
                fail!(SYNTAX, "write REQUIRE ROW or REQUIRE NO ROW, after the statement that it is about");
            }
            self.drafts.push(Draft::Other(Step::Require { wants_row }));
            return Ok(());
        }
        let parsed = Rc::new(parse_tokens(tokens, dialect)?);
        let draft = match (&parsed.statement, self.is_in_transaction) {
            (ast::Statement::StartTransaction { modes, statements, .. }, false) => {
                let modes = crate::connection::Modes::of(modes)?;
                refuse(&[
                    (!statements.is_empty(), "a block of statements"),
                    (modes.is_read_only == Some(true), "READ ONLY in a request"),
                ])?;
                self.is_in_transaction = true;
                Draft::Other(Step::Begin(modes.isolation))
            }
            (ast::Statement::Commit { chain: false, .. }, true) => {
                self.is_in_transaction = false;
                Draft::Other(Step::Commit)
            }
            (
                ast::Statement::Query(_)
                | ast::Statement::Insert(_)
                | ast::Statement::Update(_)
                | ast::Statement::Delete(_),
                _,
            ) => {
                let bound =
                    Statement::prepared(Rc::clone(&parsed), self.uses.known(self.names.len()), dialect)
                        .bound(&self.tables.schema)?;
                self.uses.collect(&bound, self.drafts.len());
                Draft::Run { columns: returned_columns(&bound), parsed, pieces, keeps: Vec::new(), origin }
            }
            (other, _) => fail!(
                UNSUPPORTED,
                "{} cannot stand here; a request has SELECT, INSERT, UPDATE, DELETE and REQUIRE, and BEGIN before each COMMIT",
                shortened(other)
            ),
        };
        self.drafts.push(draft);
        Ok(())
    }
}
