/** The specification for readers: the HTML of {@code pagetwin spec}, and the generated parts of the READMEs. */
package dev.pagetwin.checker.cli.site;
