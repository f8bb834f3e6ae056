package dev.pagetwin.checker.linux.triage;

import java.util.List;

record TriageResult(Judgement judgement, List<Attempt> attempts) {
    TriageResult {
        attempts = List.copyOf(attempts);
    }
}
