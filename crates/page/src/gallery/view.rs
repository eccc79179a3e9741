//! The gallery page, which opens with a few scenarios, and finds the others.

use super::card::Card;
use super::sketch::sketch;
use crate::icon::icon;
use crate::number;
use crate::placeholder;
use crate::view::View;
use faultline_texts::text;
use std::rc::Rc;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Gallery;

impl View for Gallery {
    fn view(&self) -> Html {
        html! { <Scenarios /> }
    }
}

/// Loads and shows the card of every bundled scenario.
struct Scenarios {
    cards: Option<Result<Rc<Vec<Card>>, String>>,
}

impl Component for Scenarios {
    type Message = Result<Vec<Card>, String>;
    type Properties = ();

    fn create(context: &Context<Self>) -> Self {
        context.link().send_future(async {
            match super::read_index().await {
                Ok(names) => super::read_cards(names).await,
                Err(why) => Err(why),
            }
        });
        Scenarios { cards: None }
    }

    fn update(&mut self, _: &Context<Self>, cards: Self::Message) -> bool {
        self.cards = Some(cards.map(Rc::new));
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        let content = match &self.cards {
            None => match placeholder::of("gallery") {
                Some(placeholder) => return placeholder,
                None => html! { <p class="loading" role="status">{ text!("gallery.loading") }</p> },
            },
            Some(Err(why)) => html! { <p class="loading" role="alert">{ why.clone() }</p> },
            Some(Ok(cards)) => html! { <Groups cards={cards.clone()} /> },
        };
        html! {
            <main class="gallery">
                <div class="gallery-head">
                    <h1>{ text!("gallery.title") }</h1>
                    <p>{ text!("gallery.about") }</p>
                    <p class="gallery-ways">
                        <a class="button" href="#/first">{ icon("play") }{ text!("gallery.first") }</a>
                        <a class="button" href="#/campaign">{ icon("task") }{ text!("first.campaign") }</a>
                        <a class="button" href="#/build">{ icon("build") }{ text!("gallery.build") }</a>
                    </p>
                </div>
                { content }
                <p class="gallery-foot"><a href="kept.html">{ text!("gallery.kept") }</a></p>
            </main>
        }
    }
}

#[derive(Properties, PartialEq)]
struct GroupsProps {
    cards: Rc<Vec<Card>>,
}

/// The gallery's search field, and the featured scenarios or else the matching ones, by group. An index that features
/// nothing shows everything.
#[component]
fn Groups(props: &GroupsProps) -> Html {
    let wanted = use_state(String::new);
    let oninput = {
        let wanted = wanted.clone();
        Callback::from(move |event: InputEvent| {
            wanted.set(event.target_unchecked_into::<HtmlInputElement>().value());
        })
    };
    let shows_all = use_state(|| !props.cards.iter().any(|card| card.is_featured));
    let words = wanted.to_ascii_lowercase();
    let is_wanted = |card: &&Card| words.split_whitespace().all(|word| card.has_word(word));
    let found: Vec<&Card> = props.cards.iter().filter(is_wanted).collect();
    let group = |cards: &[&Card]| {
        html! {
            <section class="group" key={cards[0].name.clone()}>
                if !cards[0].group.is_empty() { <h2>{ cards[0].group.clone() }</h2> }
                <ul class="cards">{ for cards.iter().map(|one| card(one)) }</ul>
            </section>
        }
    };
    html! {
        <>
            <input class="gallery-search" type="search" aria-label={text!("gallery.search")} placeholder={text!("gallery.search")} {oninput} />
            // A separate container, so that the search field is not recreated when the results change.
            <div>
                if *shows_all || !words.trim().is_empty() {
                    if found.is_empty() { <p role="status">{ text!("gallery.none-found", wanted = *wanted) }</p> }
                    { for found.chunk_by(|one, next| one.group == next.group).map(group) }
                } else {
                    <section class="group featured">
                        <h2 class="hidden">{ text!("gallery.featured") }</h2>
                        <ul class="cards">{ for props.cards.iter().filter(|one| one.is_featured).map(card) }</ul>
                        if props.cards.iter().any(|one| one.is_outage) {
                            <h2>{ text!("gallery.outages") }</h2>
                            <ul class="outages">
                                { for props.cards.iter().filter(|one| one.is_outage).map(|one| html! {
                                    <li><a class="button" href={one.address()} title={one.question.clone()}>{ one.title.clone() }</a></li>
                                }) }
                            </ul>
                        }
                        <button onclick={move |_| shows_all.set(true)}>{ text!("gallery.all", count = props.cards.len()) }</button>
                    </section>
                }
            </div>
        </>
    }
}

/// Renders a scenario's card as a list item.
pub fn card(card: &Card) -> Html {
    html! {
        <li key={card.name.clone()} class="card">
            { sketch(card) }
            <h3><a href={card.address()}>{ card.title.clone() }</a></h3>
            <p class="question">{ card.question.clone() }</p>
            <p class="card-foot">
                { text!("gallery.duration", seconds = number::seconds((card.duration_ms * 1e6) as u64)) }
                if !card.level.is_empty() { { " · " }{ card.level.clone() } }
            </p>
        </li>
    }
}
