//! Functions of JSON documents and of arrays.

use super::Takes::{Any, Int, Same, Text};
use super::{Call, Function, Gives, Takes, check_size, function, int, text};
use crate::error::{Result, fail};
use crate::json::{self, Json};
use crate::types::Type;
use faultline_rows::value::{Value, bytes_of};
use std::rc::Rc;

const DOCUMENT: Takes = Takes::Json;
const TEXTS: Gives = Gives::Computed(|_, dialect| Type::Array(Rc::new(Type::text(dialect))));

pub static FUNCTIONS: &[Function] = &[
    function(&["->", "json_extract", "#>"], &[DOCUMENT, Any], Gives::Json, |call| extract(call, json::value)),
    function(&["->>", "#>>"], &[DOCUMENT, Any], Gives::Text, |call| {
        extract(call, |found| {
            if found.is_null() && !call.dialect.is_mysql() { Value::Null } else { json::unquoted(found) }
        })
    }),
    function(&["json_unquote"], &[Text], Gives::Text, |call| {
        Ok(json::parse(call.text(0))
            .map_or_else(|_| call.values[0].clone(), |document| json::unquoted(&document)))
    })
    .mysql(),
    function(&["json_contains"], &[DOCUMENT, DOCUMENT, Text], Gives::Bool, |call| {
        let (whole, part) = (document(call, 0)?, document(call, 1)?);
        let path = json::path(call.optional_text(2).unwrap_or("$"))?;
        Ok(path
            .into_iter()
            .try_fold(&whole, json::child)
            .map_or(Value::Null, |whole| Value::Bool(json::contains(whole, &part))))
    })
    .optional(1)
    .mysql(),
    function(&["@>"], &[Same, Same], Gives::Bool, |call| match &call.values[0] {
        Value::Array(_) => Ok(Value::Bool(elements(call, 1)?.iter().all(|wanted| has(call, wanted)))),
        _ => Ok(Value::Bool(json::contains(&document(call, 0)?, &document(call, 1)?))),
    })
    .postgresql(),
    function(&["&&"], &[Same, Same], Gives::Bool, |call| {
        Ok(Value::Bool(elements(call, 1)?.iter().any(|wanted| has(call, wanted))))
    })
    .postgresql(),
    function(&["?"], &[DOCUMENT, Text], Gives::Bool, |call| {
        let own = document(call, 0)?;
        Ok(Value::Bool(own.get(call.text(1)).is_some() || json::contains(&own, &call.text(1).into())))
    })
    .postgresql(),
    function(
        &["json_length", "jsonb_array_length", "json_array_length"],
        &[DOCUMENT, Text],
        Gives::Int,
        |call| {
            let (whole, path) = (document(call, 0)?, json::path(call.optional_text(1).unwrap_or("$"))?);
            let Some(own) = path.into_iter().try_fold(&whole, json::child) else { return Ok(Value::Null) };
            int(own.as_array().map(Vec::len).or(own.as_object().map(|members| members.len())).unwrap_or(1))
        },
    )
    .optional(1),
    function(&["json_valid"], &[Text], Gives::Bool, |call| {
        Ok(Value::Bool(json::parse(call.text(0)).is_ok()))
    })
    .mysql(),
    function(&["to_jsonb", "to_json"], &[Any], Gives::Json, |call| made(&json::of(&call.values[0])?)),
    function(&["json_array", "jsonb_build_array"], &[Any], Gives::Json, |call| {
        made(&json::of(&Value::Array(call.values.into()))?)
    })
    .optional(1)
    .variadic()
    .takes_null(),
    function(&["json_object", "jsonb_build_object"], &[Any], Gives::Json, object)
        .optional(1)
        .variadic()
        .takes_null(),
    function(&["json_set"], &[DOCUMENT, Text, Any], Gives::Json, |call| {
        change(call, Some(json::of(&call.values[2])?))
    })
    .mysql(),
    function(&["json_remove"], &[DOCUMENT, Text], Gives::Json, |call| change(call, None)).mysql(),
    function(&["jsonb_set"], &[DOCUMENT, Any, DOCUMENT], Gives::Json, |call| {
        change(call, Some(document(call, 2)?))
    })
    .postgresql(),
    function(&["jsonb_delete"], &[DOCUMENT, Any], Gives::Json, |call| change(call, None)).postgresql(),
    function(&["jsonb_concat"], &[DOCUMENT, DOCUMENT], Gives::Json, merge).postgresql(),
    function(&["array"], &[Same], Gives::Computed(array_type), |call| array(call.values.to_vec()))
        .optional(1)
        .variadic()
        .takes_null(),
    function(&["array_cat"], &[Same, Same], Gives::First, |call| {
        array([elements(call, 0)?, elements(call, 1)?].concat())
    })
    .takes_null()
    .postgresql(),
    function(&["array_append"], &[Any, Any], Gives::First, |call| {
        array([elements(call, 0)?, &call.values[1..]].concat())
    })
    .takes_null()
    .postgresql(),
    function(&["array_remove"], &[Any, Any], Gives::First, |call| {
        array(elements(call, 0)?.iter().filter(|own| **own != call.values[1]).cloned().collect())
    })
    .postgresql(),
    function(&["cardinality"], &[Any], Gives::Int, |call| int(elements(call, 0)?.len())).postgresql(),
    function(&["array_length"], &[Any, Int], Gives::Int, |call| match elements(call, 0)?.len() {
        length @ 1.. if call.int(1) == 1 => int(length),
        _ => Ok(Value::Null),
    })
    .postgresql(),
    function(&["[]"], &[Any, Int], Gives::Computed(element_type), |call| {
        let place = usize::try_from(call.int(1).saturating_sub(1)).unwrap_or(usize::MAX);
        Ok(elements(call, 0)?.get(place).cloned().unwrap_or_default())
    })
    .postgresql(),
    function(&["array_to_string"], &[Any, Text], Gives::Text, |call| {
        let texts =
            Vec::from_iter(elements(call, 0)?.iter().filter(|own| !own.is_null()).map(Value::to_string));
        check_size(texts.len().saturating_mul(call.text(1).len()))?;
        text(texts.join(call.text(1)))
    })
    .postgresql(),
    function(&["string_to_array"], &[Text, Text], TEXTS, |call| {
        array(call.text(0).split(call.text(1)).map(Value::text).collect())
    })
    .postgresql(),
];

fn document(call: &Call, place: usize) -> Result<Json> {
    json::parse(call.text(place))
}

fn made(document: &Json) -> Result<Value> {
    let value = json::value(document);
    check_size(value.bytes() as usize)?;
    Ok(value)
}

/// Returns the keys that the second argument names: a path in MySQL, and one key or an array of keys in PostgreSQL.
fn keys(call: &Call) -> Result<Vec<String>> {
    Ok(match &call.values[1] {
        _ if call.dialect.is_mysql() => json::path(call.text(1))?.into_iter().map(String::from).collect(),
        Value::Array(keys) => keys.iter().map(Value::to_string).collect(),
        _ if let Some(list) = call.text(1).strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) => {
            list.split(',').map(|key| key.trim().to_string()).collect()
        }
        key => vec![key.to_string()],
    })
}

fn extract(call: &Call, shown: impl Fn(&Json) -> Value) -> Result<Value> {
    let own = document(call, 0)?;
    Ok(keys(call)?.iter().try_fold(&own, |own, key| json::child(own, key)).map_or(Value::Null, shown))
}

fn change(call: &Call, value: Option<Json>) -> Result<Value> {
    let (mut own, keys) = (document(call, 0)?, keys(call)?);
    json::set(&mut own, &Vec::from_iter(keys.iter().map(String::as_str)), value);
    made(&own)
}

fn object(call: &Call) -> Result<Value> {
    let member = |pair: &[Value]| match pair {
        [key, value] if !key.is_null() => Ok((key.to_string(), json::of(value)?)),
        _ => fail!(INVALID_ARGUMENT, "an object needs pairs of a key and a value, and no key can be NULL"),
    };
    made(&Json::Object(call.values.chunks(2).map(member).collect::<Result<_>>()?))
}

fn merge(call: &Call) -> Result<Value> {
    let listed = |own: Json| if let Json::Array(elements) = own { elements } else { vec![own] };
    made(&match (document(call, 0)?, document(call, 1)?) {
        (Json::Object(one), Json::Object(other)) => Json::Object(one.into_iter().chain(other).collect()),
        (one, other) => Json::Array([listed(one), listed(other)].concat()),
    })
}

fn array_type(arguments: &[crate::expr::Expr], _: crate::Dialect) -> Type {
    Type::Array(Rc::new(arguments.first().map_or(Type::Unknown, |first| first.ty.clone())))
}

fn element_type(arguments: &[crate::expr::Expr], _: crate::Dialect) -> Type {
    if let Type::Array(element) = &arguments[0].ty { (**element).clone() } else { Type::Unknown }
}

fn array(values: Vec<Value>) -> Result<Value> {
    check_size(bytes_of(&values) as usize)?;
    Ok(Value::Array(values.into()))
}

fn elements<'c>(call: &'c Call, place: usize) -> Result<&'c [Value]> {
    match &call.values[place] {
        Value::Array(values) => Ok(values),
        Value::Null => Ok(&[]),
        _ => fail!(NO_FUNCTION, "this needs an array, not a value of type {}", call.expr.arguments[place].ty),
    }
}

fn has(call: &Call, wanted: &Value) -> bool {
    let is_wanted = |own: &Value| !own.is_null() && own.compare(wanted, call.collation()).is_eq();
    elements(call, 0).is_ok_and(|all| all.iter().any(is_wanted))
}
