/**
 * Hashes and sets of state keys, with which the search engine recognises the states that it has seen. A key is one or
 * two longs. The sets store keys in plain arrays, because a search has very many of them.
 */
package dev.pagetwin.checker.model.explore.engine.keys;
