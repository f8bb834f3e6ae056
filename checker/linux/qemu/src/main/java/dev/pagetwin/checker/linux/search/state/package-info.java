/** The start states of a search, which are generated from a table of dimensions, and the calls that can follow them. */
package dev.pagetwin.checker.linux.search.state;
