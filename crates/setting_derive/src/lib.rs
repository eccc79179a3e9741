//! `#[derive(Settings)]`: generates a scenario field's default, range check and description from its
//! attribute.
//!
//! ```text
//! /// An attempt without an answer after this counts as failed.
//! #[setting(default = 300.0, range = TIMEOUT_MS, unit = "ms", label = "Attempt time-out")]
//! pub attempt_timeout_ms: f64,
//! ```
//!
//! The macro itself interprets three keys; `crates/setting/src/lib.rs` explains their purpose.
//!
//! - `default = …`: the value of an omitted field. Without this key, the field type's `Default` is used.
//! - `required`: the field has no default, so the enclosing type has none either.
//! - `range = …`: the valid values. `1..=16` is short for `between(1, 16)`.
//!
//! Every other key calls the method of `setting::Words` with that name: `unit = "ms"` becomes `.unit("ms")`.
//! This metadata is compiled only natively, which keeps it out of the WebAssembly download.
//!
//! A variant with one value, such as `LeaseMs(f64)`, is annotated at the variant, as if it were a field of
//! that name.

use heck::ToSnakeCase;
use proc_macro::TokenStream;
use proc_macro2::{Span, TokenStream as Tokens};
use quote::{format_ident, quote, quote_spanned};
use syn::parse::{Parse, ParseStream};
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{
    Attribute, Data, DeriveInput, Expr, ExprRange, Fields, Ident, Lit, LitStr, Meta, RangeLimits, Result,
    Token, Type, Variant, parenthesized, parse_macro_input,
};

#[proc_macro_derive(Settings, attributes(setting, serde))]
pub fn settings(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    let made = match &input.data {
        Data::Struct(section) => of_section(&input, &section.fields),
        Data::Enum(kinds) => of_kinds(&input, kinds.variants.iter()),
        Data::Union(_) => Err(syn::Error::new(input.span(), "a union has no settings")),
    };
    made.unwrap_or_else(syn::Error::into_compile_error).into()
}

/// One argument of a `#[setting(…)]` attribute, such as `unit = "ms"`, `system("MySQL", 4)` or `apart`.
struct Argument {
    name: Ident,
    values: Vec<Expr>,
}

impl Parse for Argument {
    fn parse(input: ParseStream) -> Result<Argument> {
        let name = input.parse()?;
        let values = if input.peek(Token![=]) {
            input.parse::<Token![=]>()?;
            vec![input.parse()?]
        } else if input.peek(syn::token::Paren) {
            let values;
            parenthesized!(values in input);
            Punctuated::<Expr, Token![,]>::parse_terminated(&values)?.into_iter().collect()
        } else {
            Vec::new()
        };
        Ok(Argument { name, values })
    }
}

/// The parsed declaration of a struct field, or of an enum variant with one value.
struct Setting {
    /// The setting's name in a scenario file.
    name: String,
    ty: Type,
    is_required: bool,
    default: Option<Expr>,
    range: Option<Expr>,
    /// The chain of builder calls that constructs the setting's `Words`.
    words: Tokens,
}

impl Setting {
    fn new(name: &Ident, ty: &Type, attributes: &[Attribute]) -> Result<Setting> {
        let mut setting = Setting {
            name: renamed(attributes)?.unwrap_or_else(|| name.to_string()),
            ty: ty.clone(),
            is_required: false,
            default: None,
            range: None,
            words: Tokens::new(),
        };
        let help = docs(attributes);
        let mut words = quote!(::faultline_setting::Words::new(#help));
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("setting")) {
            let all = attribute.parse_args_with(Punctuated::<Argument, Token![,]>::parse_terminated)?;
            for Argument { name, values } in all {
                match (name.to_string().as_str(), values.as_slice()) {
                    ("required", []) => setting.is_required = true,
                    ("default", [value]) => setting.default = Some(value.clone()),
                    ("range", [value]) => setting.range = Some(value.clone()),
                    _ => words = quote!(#words.#name(#(#values),*)),
                }
            }
        }
        setting.words = words;
        Ok(setting)
    }

    /// Generates the expression for the setting's default value.
    fn default(&self) -> Tokens {
        match &self.default {
            Some(Expr::Lit(text)) if matches!(text.lit, Lit::Str(_)) => quote!(#text.to_string()),
            Some(value) => quote!(#value),
            None => quote!(::core::default::Default::default()),
        }
    }

    fn range(&self) -> Option<Tokens> {
        let range = match self.range.as_ref()? {
            Expr::Range(ExprRange {
                start: Some(least),
                end: Some(most),
                limits: RangeLimits::Closed(_),
                ..
            }) => {
                quote!(::faultline_setting::between(#least as f64, #most as f64))
            }
            other => quote!(#other),
        };
        Some(range)
    }

    /// Generates the statement that range-checks the setting. `value` must evaluate to a reference.
    fn check(&self, value: &Tokens) -> Tokens {
        let name = &self.name;
        // Errors point at the type, and `check` resolves even if a macro declares the struct.
        let span = Span::call_site().located_at(self.ty.span());
        match self.range() {
            Some(range) => {
                quote_spanned!(span=> ::faultline_setting::Ranged::check(#value, #name, const { &#range }, check);)
            }
            None => quote_spanned!(span=> check.part(#name, #value);),
        }
    }

    /// Generates the `Field` expression that describes the setting.
    fn described(&self) -> Tokens {
        let Setting { name, ty, words, .. } = self;
        let (of, range) = match self.range() {
            Some(range) => (
                quote!(<#ty as ::faultline_setting::Ranged>::described),
                quote!(Some(::faultline_setting::Limits::from(#range))),
            ),
            None => (quote!(<#ty as ::faultline_setting::Settings>::described), quote!(None)),
        };
        let default = if self.is_required {
            quote!(None)
        } else {
            let default = self.default();
            quote!(Some({
                let value: #ty = #default;
                ::faultline_setting::written(&value)
            }))
        };
        quote!(::faultline_setting::Field { name: #name, of: #of, range: #range, default: #default, words: #words })
    }
}

fn of_section(input: &DeriveInput, fields: &Fields) -> Result<Tokens> {
    let section = &input.ident;
    let mut settings = Vec::new();
    for field in fields {
        let name = field.ident.as_ref().ok_or_else(|| syn::Error::new(field.span(), "it needs a name"))?;
        settings.push((name, Setting::new(name, &field.ty, &field.attrs)?));
    }
    let checks = settings.iter().map(|(field, setting)| setting.check(&quote!(&self.#field)));
    let described = settings.iter().map(|(_, setting)| setting.described());
    let defaults = if settings.iter().any(|(_, setting)| setting.is_required) {
        defaults_by_name(section, settings.iter().map(|(_, setting)| setting))
    } else {
        let values = settings.iter().map(|(field, setting)| {
            let value = setting.default();
            quote!(#field: #value)
        });
        quote! {
            impl ::core::default::Default for #section {
                fn default() -> Self {
                    #section { #(#values),* }
                }
            }
        }
    };
    let name = section.to_string();
    Ok(quote! {
        #defaults

        impl ::faultline_setting::Settings for #section {
            #[allow(unused_variables)]
            fn check(&self, check: &mut ::faultline_setting::Check) {
                #(#checks)*
            }

            #[cfg(not(target_arch = "wasm32"))]
            fn described() -> ::faultline_setting::Type {
                ::faultline_setting::Type::section(#name, vec![#(#described),*])
            }
        }
    })
}

/// Generates a `default_FIELD` function for each default of a type that has no `Default`, for use as in
/// `#[serde(default = "WorkloadSection::default_reads")]`.
fn defaults_by_name<'a>(of: &Ident, settings: impl Iterator<Item = &'a Setting>) -> Tokens {
    let functions = settings.filter(|setting| setting.default.is_some()).map(|setting| {
        let function = format_ident!("default_{}", setting.name);
        let (ty, value) = (&setting.ty, setting.default());
        quote! {
            fn #function() -> #ty {
                #value
            }
        }
    });
    quote!(impl #of { #(#functions)* })
}

fn of_kinds<'a>(input: &DeriveInput, variants: impl Iterator<Item = &'a Variant>) -> Result<Tokens> {
    let kinds = &input.ident;
    let (mut checks, mut described, mut of_fields) = (Vec::new(), Vec::new(), Vec::new());
    let mut has_ranges = false;
    for variant in variants {
        let kind = &variant.ident;
        let name = Ident::new(&kind.to_string().to_snake_case(), kind.span());
        let text = name.to_string();
        let (check, words, content) = match &variant.fields {
            Fields::Unit => {
                let Setting { words, .. } = Setting::new(&name, &syn::parse_quote!(()), &variant.attrs)?;
                (quote!(#kinds::#kind => {}), words, quote!(::faultline_setting::Content::None))
            }
            Fields::Named(fields) if fields.named.is_empty() => {
                let Setting { words, .. } = Setting::new(&name, &syn::parse_quote!(()), &variant.attrs)?;
                (quote!(#kinds::#kind {} => {}), words, quote!(::faultline_setting::Content::None))
            }
            Fields::Unnamed(fields) => {
                has_ranges = true;
                let field =
                    fields.unnamed.first().ok_or_else(|| syn::Error::new(kind.span(), "it is empty"))?;
                let own = Setting::new(&name, &field.ty, &variant.attrs)?;
                let (check, described) = (own.check(&quote!(content)), own.described());
                let content = quote!(::faultline_setting::Content::One(Box::new(#described)));
                (quote!(#kinds::#kind(content) => { #check }), own.words, content)
            }
            Fields::Named(fields) => {
                has_ranges = true;
                let Setting { words, .. } = Setting::new(&name, &syn::parse_quote!(()), &variant.attrs)?;
                let names = fields.named.iter().filter_map(|field| field.ident.as_ref());
                let names: Vec<&Ident> = names.collect();
                let settings = fields.named.iter().zip(&names).map(|(field, name)| {
                    let setting = Setting::new(name, &field.ty, &field.attrs)?;
                    Ok(Setting { is_required: setting.default.is_none(), ..setting })
                });
                let settings = settings.collect::<Result<Vec<Setting>>>()?;
                let checks = settings.iter().zip(&names).map(|(setting, name)| setting.check(&quote!(#name)));
                let check = quote!(#kinds::#kind { #(#names),* } => {
                    let before = check.enter(#text);
                    #(#checks)*
                    check.leave(before);
                });
                let described = settings.iter().map(Setting::described);
                let content = quote!(::faultline_setting::Content::Fields(vec![#(#described),*]));
                of_fields.extend(settings);
                (check, words, content)
            }
        };
        checks.push(check);
        described.push(quote!(::faultline_setting::Kind { name: #text, words: #words, content: #content }));
    }
    let defaults = defaults_by_name(kinds, of_fields.iter());
    let name = kinds.to_string();
    let check = has_ranges.then(|| quote!(match self { #(#checks)* }));
    Ok(quote! {
        #defaults

        impl ::faultline_setting::Settings for #kinds {
            const HAS_RANGES: bool = #has_ranges;

            #[allow(unused_variables)]
            fn check(&self, check: &mut ::faultline_setting::Check) {
                #check
            }

            #[cfg(not(target_arch = "wasm32"))]
            fn described() -> ::faultline_setting::Type {
                ::faultline_setting::Type::kinds(#name, vec![#(#described),*])
            }
        }
    })
}

/// Returns an item's doc comment, joined into one line.
fn docs(attributes: &[Attribute]) -> String {
    let lines = attributes.iter().filter_map(|attribute| match &attribute.meta {
        Meta::NameValue(doc) if doc.path.is_ident("doc") => match &doc.value {
            Expr::Lit(text) => match &text.lit {
                Lit::Str(text) => Some(text.value().trim().to_string()),
                _ => None,
            },
            _ => None,
        },
        _ => None,
    });
    lines.collect::<Vec<String>>().join(" ")
}

/// Returns the name given by a field's `#[serde(rename)]`, if there is one.
fn renamed(attributes: &[Attribute]) -> Result<Option<String>> {
    let mut name = None;
    for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("serde")) {
        attribute.parse_nested_meta(|meta| {
            if meta.path.is_ident("rename") {
                name = Some(meta.value()?.parse::<LitStr>()?.value());
            } else if meta.input.peek(Token![=]) {
                meta.value()?.parse::<Expr>()?;
            }
            Ok(())
        })?;
    }
    Ok(name)
}
