/**
 * {@code show --serve}: the live page, an editor of one step file. The server keeps no state: each request's
 * {@code Address} holds the {@code StepText}, and a {@code PageRun} runs it with the code of {@code replay}. Start at
 * {@code StepEndpoints}. In the browser, {@code revisions.js} holds the file, and {@code controls.js} shows it.
 */
package dev.pagetwin.checker.cli.serve;
