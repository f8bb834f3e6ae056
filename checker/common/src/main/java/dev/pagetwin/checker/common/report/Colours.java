package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.Verdict;

/** Optional terminal colours. Colour never carries information that the text lacks. */
public enum Colours {
    PLAIN,
    COLOURS;

    public String strong(String text) {
        return wrapped("1", text);
    }

    public String good(String text) {
        return wrapped("32", text);
    }

    public String bad(String text) {
        return wrapped("1;31", text);
    }

    public String inconclusive(String text) {
        return wrapped("33", text);
    }

    public String verdict(Verdict verdict, String text) {
        return switch (verdict) {
            case PASS, REPRODUCED -> good(text);
            case FAIL -> bad(text);
            case INCONCLUSIVE, SKIP -> inconclusive(text);
        };
    }

    private String wrapped(String code, String text) {
        return this == PLAIN || text.isEmpty() ? text : "\u001b[" + code + "m" + text + "\u001b[0m";
    }
}
