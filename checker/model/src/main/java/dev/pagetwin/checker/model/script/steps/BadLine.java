package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import java.util.List;

/** A line of a step file that is malformed, or whose step is not possible. */
public final class BadLine extends BadInput {
    private static final long serialVersionUID = 1;

    private final int line;
    private final String problem;

    public BadLine(CexException malformed) {
        super(String.valueOf(malformed.getMessage()).lines().toList());
        this.line = malformed.line();
        this.problem = malformed.problem();
    }

    BadLine(String file, int line, List<String> sentences) {
        super(sentences.stream().map(text -> file + ":" + line + ": " + text).toList());
        this.line = line;
        this.problem = String.join("\n", sentences);
    }

    /** Counted from 1. */
    public int line() {
        return line;
    }

    /** The reason and any advice, without the place. */
    public List<String> problem() {
        return problem.lines().toList();
    }
}
