//! The field `database` of faults on shards.
//!
//! ```json
//! {"split": {"database": "orders", "shard": 1, "at": "N"}}
//! ```
//!
//! The variants of [`FaultSpec`] are released, and cannot gain a field. So this module takes the field out
//! while a fault is read, and wraps the fault in [`FaultSpec::OnDatabase`].

use super::FaultSpec;
use serde::de::value::StringDeserializer;
use serde::de::{DeserializeSeed, EnumAccess, Error, MapAccess, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer, forward_to_deserialize_any};
use std::fmt;

pub(crate) const FIELD: &str = "database";
/// The faults that can name a database.
pub(crate) const ON_SHARDS: [&str; 7] =
    ["split", "merge", "schema_change", "restore", "switchover", "rebuild", "long_transaction"];
#[cfg(not(target_arch = "wasm32"))]
pub(crate) const HELP: &str = "The part that has the shard. Without it, the fault acts on every database.";

impl FaultSpec {
    /// Returns whether the fault acts on a shard, and so can name a database.
    pub fn is_on_shard(&self) -> bool {
        ON_SHARDS.contains(&self.name())
    }

    /// Returns the key of the one database that a fault on a shard acts on, if it names one.
    pub fn database(&self) -> Option<&str> {
        match self {
            FaultSpec::OnDatabase { database, .. } => Some(database),
            _ => None,
        }
    }

    /// Returns the fault as it acts on each database that it reaches.
    pub fn without_database(&self) -> &FaultSpec {
        match self {
            FaultSpec::OnDatabase { fault, .. } => fault.without_database(),
            fault => fault,
        }
    }

    /// Restricts a fault on a shard to one database. Returns any other fault unchanged.
    #[must_use]
    pub fn on_database(self, database: &str) -> FaultSpec {
        if !self.is_on_shard() {
            return self;
        }
        FaultSpec::OnDatabase {
            database: database.to_string(),
            fault: Box::new(self.without_database().clone()),
        }
    }
}

impl Serialize for FaultSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let FaultSpec::OnDatabase { database, fault } = self else {
            return FaultSpec::serialize(self, serializer);
        };
        let mut value = serde_json::to_value(fault).map_err(serde::ser::Error::custom)?;
        value[fault.name()][FIELD] = database.as_str().into();
        value.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for FaultSpec {
    fn deserialize<D: Deserializer<'de>>(inner: D) -> Result<FaultSpec, D::Error> {
        let mut database = None;
        let fault = FaultSpec::deserialize(Without { inner, database: &mut database })?;
        Ok(match database {
            Some(database) => fault.on_database(&database),
            None => fault,
        })
    }
}

/// Wraps each of serde's stages in turn, from the deserializer down to a variant's fields, and there moves
/// the field `database` aside.
struct Without<'a, T> {
    inner: T,
    database: &'a mut Option<String>,
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Without<'_, D> {
    type Error = D::Error;

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.inner.deserialize_enum(name, variants, Without { inner: visitor, database: self.database })
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Without<'_, V> {
    type Value = V::Value;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        self.inner.expecting(formatter)
    }

    fn visit_enum<A: EnumAccess<'de>>(self, inner: A) -> Result<V::Value, A::Error> {
        self.inner.visit_enum(Without { inner, database: self.database })
    }

    fn visit_map<A: MapAccess<'de>>(self, inner: A) -> Result<V::Value, A::Error> {
        self.inner.visit_map(Without { inner, database: self.database })
    }

    fn visit_seq<A: serde::de::SeqAccess<'de>>(self, fields: A) -> Result<V::Value, A::Error> {
        self.inner.visit_seq(fields)
    }
}

impl<'de, 'a, A: EnumAccess<'de>> EnumAccess<'de> for Without<'a, A> {
    type Error = A::Error;
    type Variant = Without<'a, A::Variant>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        let (name, inner) = self.inner.variant_seed(seed)?;
        Ok((name, Without { inner, database: self.database }))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Without<'_, A> {
    type Error = A::Error;

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        if fields.contains(&"shard") {
            self.inner.struct_variant(fields, Without { inner: visitor, database: self.database })
        } else {
            self.inner.struct_variant(fields, visitor)
        }
    }

    fn unit_variant(self) -> Result<(), A::Error> {
        self.inner.unit_variant()
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.newtype_variant_seed(seed)
    }

    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, A::Error> {
        self.inner.tuple_variant(len, visitor)
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Without<'_, A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let mut seed = Some(seed);
        loop {
            match self.inner.next_key_seed(OtherKey(&mut seed))? {
                Some(None) if self.database.is_some() => return Err(A::Error::duplicate_field(FIELD)),
                Some(None) => *self.database = self.inner.next_value()?,
                key => return Ok(key.flatten()),
            }
        }
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.next_value_seed(seed)
    }
}

/// Reads a field's name with the given seed. Yields `None` for `database`, and keeps the seed.
struct OtherKey<'a, S>(&'a mut Option<S>);

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for OtherKey<'_, S> {
    type Value = Option<S::Value>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        let name = String::deserialize(deserializer)?;
        self.0
            .take_if(|_| name != FIELD)
            .map(|seed| seed.deserialize(StringDeserializer::new(name)))
            .transpose()
    }
}

/// Adds the field to the JSON Schema of every fault on a shard.
#[cfg(not(target_arch = "wasm32"))]
pub(super) fn add_to_schema(schema: &mut schemars::Schema) {
    let faults = schema.get_mut("oneOf").and_then(serde_json::Value::as_array_mut);
    for fault in faults.into_iter().flatten() {
        for name in ON_SHARDS {
            if let Some(fields) = fault.pointer_mut(&format!("/properties/{name}/properties")) {
                fields[FIELD] = serde_json::json!({"description": HELP, "type": ["string", "null"]});
            }
        }
    }
}
