/** The text and JSON of the reviews. */
package dev.pagetwin.checker.reviews.report;
