mod layouts;
mod legibility;
