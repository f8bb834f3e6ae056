package dev.pagetwin.checker.linux.triage;

import java.util.List;

/** A judgement, and the attempts that have led to it, in their order. */
record TriageResult(Judgement judgement, List<Attempt> attempts) {
    TriageResult {
        attempts = List.copyOf(attempts);
    }
}
