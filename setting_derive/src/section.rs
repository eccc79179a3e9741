//! `#[derive(Section)]`: `src/setting/section.rs` says what it is for.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Data, DeriveInput, Error, LitStr, Path, Result};

pub fn derive(input: &DeriveInput) -> Result<TokenStream> {
    let Data::Struct(section) = &input.data else {
        return Err(Error::new_spanned(input, "a section has fields"));
    };
    let (mut names, mut arms, mut first_arms) = (Vec::new(), Vec::new(), Vec::new());
    for field in &section.fields {
        let ident = field.ident.as_ref().ok_or_else(|| Error::new_spanned(field, "a field has a name"))?;
        let first = names.len();
        names.push(ident.to_string());
        let mut read = quote!(crate::setting::section::fill(&mut self.#ident, map));
        for attribute in field.attrs.iter().filter(|attribute| attribute.path().is_ident("serde")) {
            attribute.parse_nested_meta(|said| {
                let value: LitStr = said.value()?.parse()?;
                match said.path.require_ident()?.to_string().as_str() {
                    "alias" => names.push(value.value()),
                    "skip_serializing_if" => {}
                    "deserialize_with" => {
                        let (with, ty) = (value.parse::<Path>()?, &field.ty);
                        read = quote!({
                            struct With(#ty);
                            impl<'de> serde::Deserialize<'de> for With {
                                fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<With, D::Error> {
                                    #with(from).map(With)
                                }
                            }
                            map.next_value().map(|With(value)| self.#ident = value)
                        });
                    }
                    _ => return Err(said.error("a Section does not know this; derive Deserialize in its place")),
                }
                Ok(())
            })?;
        }
        let (places, name) = (first..names.len(), &names[first]);
        arms.push(quote!(#(#places)|* => #read));
        first_arms.push(
            quote!(if const { crate::cold::is_named_first(#name) } && place == #first { return #read; }),
        );
    }
    let ident = &input.ident;
    let name = ident.to_string();
    Ok(quote! {
        impl crate::setting::section::Section for #ident {
            const NAME: &'static str = #name;
            const FIELDS: &'static [&'static str] = &[#(#names),*];

            fn read_field<'de, A: serde::de::MapAccess<'de>>(&mut self, place: usize, map: &mut A) -> Result<(), A::Error> {
                #(#first_arms)*
                crate::cold::cold(|| match place {
                    #(#arms,)*
                    _ => Ok(()),
                })
            }
        }

        impl<'de> serde::Deserialize<'de> for #ident {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                crate::setting::section::read(from)
            }
        }
    })
}
