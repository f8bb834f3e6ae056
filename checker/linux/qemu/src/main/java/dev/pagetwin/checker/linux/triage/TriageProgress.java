package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.function.Consumer;

final class TriageProgress {
    private Consumer<String> listener = _ -> {};

    void setListener(Consumer<String> listener) {
        this.listener = listener;
    }

    void showShrinking(Finding smallest) {
        listener.accept("shrinking, " + Phrases.count(smallest.program().calls().size(), "call") + " left");
    }

    void showTryingBase() {
        listener.accept("trying it on the base");
    }
}
