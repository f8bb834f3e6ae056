/** {@code show --serve}: the step-by-step page, live. Start at {@link dev.pagetwin.checker.cli.serve.StepServer}. */
package dev.pagetwin.checker.cli.serve;
