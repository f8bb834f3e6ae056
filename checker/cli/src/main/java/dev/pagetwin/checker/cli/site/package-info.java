/** The specification for readers: the HTML of {@code pagetwin spec}, and the manual's diagram. */
package dev.pagetwin.checker.cli.site;
