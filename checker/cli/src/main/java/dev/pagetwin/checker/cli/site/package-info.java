/** The specification for readers: the HTML of {@code pagetwin spec}, and the README's diagram. */
package dev.pagetwin.checker.cli.site;
