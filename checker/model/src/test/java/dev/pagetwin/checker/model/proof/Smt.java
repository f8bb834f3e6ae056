package dev.pagetwin.checker.model.proof;

/** Writes formulas in SMT-LIB. */
final class Smt {
    static final String TRUE = "true";
    static final String FALSE = "false";
    static final String BOOL = "Bool";
    static final String INT = "Int";

    private Smt() {}

    static String op(String operator, String... operands) {
        return operands.length == 0 ? operator : "(" + operator + " " + String.join(" ", operands) + ")";
    }

    static String and(String left, String right) {
        if (left.equals(TRUE)) {
            return right;
        }
        return right.equals(TRUE) ? left : op("and", left, right);
    }

    static String not(String formula) {
        return op("not", formula);
    }

    static String ite(String condition, String then, String otherwise) {
        return then.equals(otherwise) ? then : op("ite", condition, then, otherwise);
    }
}
