//! Parses terms, relations and types.

use super::Parser;
use crate::syntax::{Operator, Relation, Term};
use crate::types::Type;
use crate::{Result, literal, refuse};
use sqlparser::tokenizer::Token;
use std::rc::Rc;

impl Parser<'_> {
    pub(super) fn term(&mut self) -> Result<Term> {
        self.chain(&[(Token::Plus, '+'), (Token::Minus, '-')], Self::product)
    }

    fn product(&mut self) -> Result<Term> {
        self.chain(&[(Token::Mul, '*'), (Token::Div, '/'), (Token::Mod, '%')], Self::operand)
    }

    fn chain(&mut self, operators: &[(Token, char)], operand: fn(&mut Self) -> Result<Term>) -> Result<Term> {
        let (depth, mut term) = (self.depth, operand(self)?);
        while let Some((_, operator)) = operators.iter().find(|(sign, _)| self.eat_sign(sign)) {
            self.deepen()?;
            term = Term::Arithmetic(Box::new(term), *operator, Box::new(operand(self)?));
        }
        self.depth = depth;
        Ok(term)
    }

    /// Parses a term without operators, with the elements and fields that are taken from it.
    pub(super) fn operand(&mut self) -> Result<Term> {
        self.nested(|parser| {
            let mut term = parser.atom()?;
            loop {
                if parser.eat_sign(&Token::LBracket) {
                    term = Term::Element(Box::new(term), Box::new(parser.term()?));
                    parser.expect_sign(&Token::RBracket)?;
                } else if parser.eat_sign(&Token::Period) {
                    term = Term::Field(Box::new(term), parser.identifier()?);
                } else {
                    return Ok(term);
                }
                parser.deepen()?;
            }
        })
    }

    fn atom(&mut self) -> Result<Term> {
        if matches!(self.peek(), Token::Word(_)) {
            return self.word();
        }
        Ok(match self.tokens.next_token().token {
            Token::Number(digits, false) => Term::Number(digits),
            Token::SingleQuotedString(text) => Term::Text(text),
            Token::DollarQuotedString(text) if text.tag.is_none() => Term::Text(text.value),
            Token::HexStringLiteral(digits) => match literal::hex(&digits) {
                Some(bytes) => Term::Blob(bytes),
                None => refuse!("A blob needs an even number of hexadecimal digits"),
            },
            Token::CustomBinaryOperator(text) if let Some(uuid) = literal::uuid(&text) => Term::Uuid(uuid),
            Token::Minus => match self.operand()? {
                Term::Number(digits) if !digits.starts_with('-') => Term::Number(format!("-{digits}")),
                term => Term::Call("negate".into(), vec![term]),
            },
            Token::LBracket => Term::List(self.list_until(&Token::RBracket, Self::term)?),
            Token::LParen => Term::Tuple(self.list_until(&Token::RParen, Self::term)?),
            Token::LBrace => self.braces()?,
            Token::Placeholder(name)
                if let (Some(_), Some(Ok(place))) =
                    (self.catalog, name.strip_prefix('$').map(str::parse)) =>
            {
                Term::Parameter(place)
            }
            Token::Placeholder(_) | Token::Question | Token::Colon => {
                refuse!("Bind markers are not supported. Write the value into the statement")
            }
            _ => {
                self.tokens.prev_token();
                return self.expected("a value or a column");
            }
        })
    }

    fn word(&mut self) -> Result<Term> {
        let constants = [
            ("NULL", Term::Null),
            ("TRUE", Term::Bool(true)),
            ("FALSE", Term::Bool(false)),
            ("NAN", Term::Number("NaN".into())),
            ("INFINITY", Term::Number("Infinity".into())),
        ];
        if let Some((_, constant)) = constants.into_iter().find(|(word, _)| self.eat(word)) {
            return Ok(constant);
        }
        if self.sees("SELECT") {
            refuse!("CQL has no subqueries. Run the inner query first");
        }
        let name = if self.eat("TOKEN") { "token".into() } else { self.identifier()? };
        if !self.eat_sign(&Token::LParen) {
            return Ok(Term::Column(name));
        }
        let call = if name == "cast" {
            let term = self.term()?;
            self.expect("AS")?;
            Term::Cast(Box::new(term), self.data_type()?)
        } else if name == "count" && self.eat_sign(&Token::Mul) {
            Term::Call(name, vec![Term::Star])
        } else {
            return Ok(Term::Call(name, self.list_until(&Token::RParen, Self::term)?));
        };
        self.expect_sign(&Token::RParen)?;
        Ok(call)
    }

    /// Parses a set or a map, after its opening brace.
    fn braces(&mut self) -> Result<Term> {
        let entries = self.list_until(&Token::RBrace, |parser| {
            let key = parser.term()?;
            Ok((key, parser.eat_sign(&Token::Colon).then(|| parser.term()).transpose()?))
        })?;
        if entries.iter().all(|(_, value)| value.is_none()) {
            return Ok(Term::Set(entries.into_iter().map(|(element, _)| element).collect()));
        }
        match entries.into_iter().map(|(key, value)| Some((key, value?))).collect() {
            Some(pairs) => Ok(Term::Map(pairs)),
            None => refuse!("Syntax error: each key of a map needs a colon and a value"),
        }
    }

    pub(super) fn relations(&mut self) -> Result<Vec<Relation>> {
        let relations = self.conjunction(Self::relation_or_range)?.concat();
        if self.sees("OR") {
            refuse!("Syntax error: CQL has no OR. Use IN, or one statement for each case");
        }
        Ok(relations)
    }

    fn relation_or_range(&mut self) -> Result<Vec<Relation>> {
        let left = self.operand()?;
        if self.catalog.is_none() || !self.eat("BETWEEN") {
            return Ok(vec![self.relation(left)?]);
        }
        let lower = Relation { left: left.clone(), operator: Operator::AtLeast, values: vec![self.term()?] };
        self.expect("AND")?;
        Ok(vec![lower, Relation { left, operator: Operator::AtMost, values: vec![self.term()?] }])
    }

    fn relation(&mut self, left: Term) -> Result<Relation> {
        if self.eat("IN") {
            self.expect_sign(&Token::LParen)?;
            return Ok(Relation {
                left,
                operator: Operator::In,
                values: self.list_until(&Token::RParen, Self::term)?,
            });
        }
        self.refuse_any("The operator ", &["LIKE", "BETWEEN", "IS", "NOT"])?;
        let signs = [
            (Token::Eq, Operator::Equal),
            (Token::Neq, Operator::NotEqual),
            (Token::Lt, Operator::Less),
            (Token::LtEq, Operator::AtMost),
            (Token::Gt, Operator::Greater),
            (Token::GtEq, Operator::AtLeast),
        ];
        let operator = match signs.iter().find(|(sign, _)| self.eat_sign(sign)) {
            Some((_, operator)) => *operator,
            None if self.eat("CONTAINS KEY") => Operator::ContainsKey,
            None if self.eat("CONTAINS") => Operator::Contains,
            None => return self.expected("a comparison, IN or CONTAINS"),
        };
        Ok(Relation { left, operator, values: vec![self.term()?] })
    }

    pub(super) fn data_type(&mut self) -> Result<Type> {
        self.refuse_any("The type ", &["duration", "vector"])?;
        let Some(generic) = ["set", "list", "map", "tuple", "frozen"].into_iter().find(|word| self.eat(word))
        else {
            let name = self.name()?;
            return Ok(self
                .sql_type(&name)
                .or_else(|| Type::native(&name.name))
                .unwrap_or(Type::Named(name)));
        };
        self.expect_sign(&Token::Lt)?;
        let parts = self.nested(|parser| parser.list_until(&Token::Gt, Self::data_type))?;
        let shared = |kind: &Type| Rc::new(kind.clone());
        Ok(match (generic, &parts[..]) {
            ("set", [element]) => Type::Set(shared(element)),
            ("list", [element]) => Type::List(shared(element)),
            ("map", [key, value]) => Type::Map(shared(key), shared(value)),
            ("frozen", [inner]) => Type::Frozen(shared(inner)),
            ("tuple", [_, ..]) => Type::Tuple(parts.into()),
            _ => refuse!("Syntax error: {generic} does not take {} types", parts.len()),
        })
    }
}
