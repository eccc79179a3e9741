//! The names of types.

use super::Binder;
use crate::error::{Result, fail, unsupported};
use crate::types::{Enumeration, Type};
use faultline_rows::value::Collation;
use sqlparser::ast::{self, DataType as Named, ExactNumberInfo};
use std::rc::Rc;

/// Returns the integer type of `SERIAL` and its like.
pub fn serial_type(named: &Named) -> Option<Type> {
    let Named::Custom(name, _) = named else { return None };
    match name.to_string().to_ascii_lowercase().as_str() {
        "smallserial" | "serial2" => Some(Type::SMALLINT),
        "serial" | "serial4" => Some(Type::INT),
        "bigserial" | "serial8" => Some(Type::BIGINT),
        _ => None,
    }
}

pub fn collation_named(name: &str) -> Result<Collation> {
    match name.to_ascii_lowercase().trim_matches(['"', '`', '\'']) {
        name if name.ends_with("_ci") && !name.ends_with("_as_ci") => Ok(Collation::Insensitive),
        name if name.ends_with("_bin") || ["binary", "c", "posix", "default"].contains(&name) => {
            Ok(Collation::Binary)
        }
        name => unsupported(format!("the collation {name}")),
    }
}

impl Binder<'_> {
    pub fn type_of(&self, named: &Named) -> Result<Type> {
        let is_mysql = self.dialect.is_mysql();
        let (has_mysql_types, has_postgresql_types) =
            (is_mysql || self.schema.is_lenient, !is_mysql || self.schema.is_lenient);
        let int = |bits: u8, is_unsigned: bool| Type::Int { bits, is_unsigned };
        let digits =
            |digits: &Option<u64>| digits.map_or(if is_mysql { 0 } else { 6 }, |digits| digits.min(6) as u8);
        let text = |length: Option<u64>, is_padded: bool| Type::Text {
            length: length.map(|length| length.min(u32::MAX.into()) as u32),
            is_padded,
            collation: Type::text(self.dialect).collation(),
        };
        let length = |length: &Option<ast::CharacterLength>| match length {
            Some(ast::CharacterLength::IntegerLength { length, .. }) => Some(*length),
            _ => None,
        };
        Ok(match named {
            Named::Bool | Named::Boolean if is_mysql => int(8, false),
            Named::Bool | Named::Boolean => Type::Bool,
            Named::TinyInt(_) if has_mysql_types => int(8, false),
            Named::TinyIntUnsigned(_) if has_mysql_types => int(8, true),
            Named::SmallInt(_) | Named::Int2(_) => Type::SMALLINT,
            Named::SmallIntUnsigned(_) if has_mysql_types => int(16, true),
            Named::MediumInt(_) if has_mysql_types => int(24, false),
            Named::MediumIntUnsigned(_) if has_mysql_types => int(24, true),
            Named::Int(_) | Named::Integer(_) | Named::Int4(_) => Type::INT,
            Named::IntUnsigned(_) | Named::IntegerUnsigned(_) if has_mysql_types => int(32, true),
            Named::BigInt(_) | Named::Int8(_) | Named::Signed | Named::SignedInteger => Type::BIGINT,
            Named::BigIntUnsigned(_) | Named::Unsigned | Named::UnsignedInteger if has_mysql_types => {
                int(64, true)
            }
            Named::Decimal(size) | Named::Numeric(size) | Named::Dec(size) => match *size {
                ExactNumberInfo::None if is_mysql => decimal(10, 0)?,
                ExactNumberInfo::None => Type::NUMERIC,
                ExactNumberInfo::Precision(precision) => decimal(precision, 0)?,
                ExactNumberInfo::PrecisionAndScale(precision, scale) => decimal(precision, scale)?,
            },
            Named::Float(ExactNumberInfo::Precision(..=24)) | Named::Float4 => Type::Real,
            Named::Float(ExactNumberInfo::None) if is_mysql => Type::Real,
            Named::Real if !is_mysql => Type::Real,
            Named::Float(_)
            | Named::Real
            | Named::Float8
            | Named::Double(ExactNumberInfo::None)
            | Named::DoublePrecision => Type::Double,
            Named::Char(own) | Named::Character(own) => text(length(own).or(Some(1)), true),
            Named::Varchar(None) if !has_postgresql_types => {
                fail!(SYNTAX, "MySQL needs a length, as in VARCHAR(255)")
            }
            Named::Varchar(own)
            | Named::CharacterVarying(own)
            | Named::CharVarying(own)
            | Named::Nvarchar(own) => text(length(own), false),
            Named::Text | Named::TinyText | Named::MediumText | Named::LongText => text(None, false),
            Named::Bytea | Named::Blob(_) | Named::TinyBlob | Named::MediumBlob | Named::LongBlob => {
                Type::Bytes
            }
            Named::Binary(_) | Named::Varbinary(_) => Type::Bytes,
            Named::Date => Type::Date,
            Named::Time(own, ast::TimezoneInfo::None | ast::TimezoneInfo::WithoutTimeZone) => {
                Type::Time { digits: digits(own) }
            }
            Named::Datetime(own) if has_mysql_types => {
                Type::Timestamp { digits: digits(own), has_zone: false }
            }
            Named::Timestamp(own, zone) => Type::Timestamp {
                digits: digits(own),
                has_zone: matches!(zone, ast::TimezoneInfo::WithTimeZone | ast::TimezoneInfo::Tz),
            },
            Named::Interval { fields: None, .. } if has_postgresql_types => Type::Interval,
            Named::Uuid if has_postgresql_types => Type::Uuid,
            Named::JSON => Type::Json { is_binary: is_mysql },
            Named::JSONB if has_postgresql_types => Type::JSON,
            Named::String(_) if self.schema.is_lenient => text(None, false),
            Named::Regclass => text(None, false),
            Named::Enum(members, _) if has_mysql_types => {
                let label = |(ast::EnumMember::Name(label) | ast::EnumMember::NamedValue(label, _)): &ast::EnumMember| label.as_str().into();
                Type::Enum(Rc::new(Enumeration {
                    name: String::new(),
                    labels: members.iter().map(label).collect(),
                }))
            }
            Named::Array(ast::ArrayElemTypeDef::SquareBracket(element, _))
                if has_postgresql_types && !matches!(**element, Named::Array(_)) =>
            {
                Type::Array(Rc::new(self.type_of(element)?))
            }
            Named::Collate(own, collation) => match self.type_of(own)? {
                Type::Text { length, is_padded, .. } => Type::Text {
                    length,
                    is_padded,
                    collation: collation_named(&self.dialect.last_name(collation))?,
                },
                other => fail!(TYPE_MISMATCH, "only a text has a collation, not a {other}"),
            },
            Named::Custom(name, _) => match self.dialect.last_name(name) {
                name if let Some(own) = self.schema.enumerations.iter().find(|own| own.name == name) => {
                    Type::Enum(Rc::clone(own))
                }
                name if name == "citext" => Type::text(crate::Dialect::MySql),
                name if self.schema.is_lenient && name == "timeuuid" => Type::Uuid,
                name if self.schema.is_lenient
                    && ["counter", "varint", "long", "number"].contains(&name.as_str()) =>
                {
                    Type::BIGINT
                }
                name => fail!(NO_OBJECT, "type {name} does not exist, or is not supported"),
            },
            _ => fail!(
                NO_OBJECT,
                "type {} does not exist on this server, or is not supported",
                crate::error::shortened(named)
            ),
        })
    }
}

fn decimal(precision: u64, scale: i64) -> Result<Type> {
    if !(1..=1_000).contains(&precision) || !(0..=precision as i64).contains(&scale) {
        fail!(
            DEFINITION,
            "DECIMAL({precision}, {scale}) needs 1 to 1000 digits, and at most as many after the point"
        );
    }
    Ok(Type::Decimal { precision: Some(precision as u16), scale: Some(scale as i16) })
}
