package dev.pagetwin.checker.model.cex;

import org.apiguardian.api.API;

/** A parse error in a counterexample file. The message is one line: {@code file:line:column: problem}. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public final class CexException extends Exception {
    private static final long serialVersionUID = 1;

    private final int line;
    private final int column;
    private final String problem;

    /** A word or value other than the expected one. */
    public CexException(String file, int line, int column, String found, String expected) {
        this(file, line, column, "found " + found + ", expected " + expected);
    }

    /** Any other problem, with what to do about it. */
    public CexException(String file, int line, int column, String problem) {
        super(CexTextRules.printable(file) + ":" + line + ":" + column + ": " + problem);
        this.line = line;
        this.column = column;
        this.problem = problem;
    }

    /** The line, from 1. */
    public int line() {
        return line;
    }

    /** The column, from 1, in characters. */
    public int column() {
        return column;
    }

    /** The message without its place. */
    public String problem() {
        return problem;
    }
}
