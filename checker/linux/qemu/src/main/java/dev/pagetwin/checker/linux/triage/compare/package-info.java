/** What a patch changes in behaviour and cost, compared with its base. */
package dev.pagetwin.checker.linux.triage.compare;
