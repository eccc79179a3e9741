mod editing;
mod navigation;
