//! Every protocol behind one type of node: [`role`] is what a node can be, and [`message`] what it can say.
//! Observers ask a node or a message through [`describe`], and all nodes of a store through [`part`].
//!
//! The protocols' handlers are generic, and get their machine code here. This crate knows neither scenarios nor texts, so a
//! change of either compiles no protocol again.

pub mod describe;
pub mod message;
pub mod part;
pub mod role;
