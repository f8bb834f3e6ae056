/** Reviewers' questions about patch series, answered by model checking. */
package dev.pagetwin.checker.reviews;
