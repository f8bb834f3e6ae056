package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.and;
import static dev.pagetwin.checker.model.proof.Smt.ite;
import static dev.pagetwin.checker.model.proof.Smt.op;
import static dev.pagetwin.checker.model.proof.UnsupportedJava.refuseIf;

/** The value of a Java expression, as formulas. */
sealed interface Symbolic {
    enum Special implements Symbolic {
        /** The core's own record. */
        CORE,
        NULL,
        /** The result of a call that has none, or whose result is not modelled. */
        NOTHING
    }

    /** A boolean, int, id or record. The value is null unless {@code present} holds. */
    record Term(String sort, String smt, String present) implements Symbolic {
        Term(String sort, String smt) {
            this(sort, smt, Smt.TRUE);
        }

        static Term bool(String formula) {
            return new Term(Smt.BOOL, formula);
        }

        Term withoutNull() {
            return new Term(sort, smt);
        }

        /** Java's {@code equals}, which is false for null. */
        String isEqualTo(Symbolic other) {
            return and(
                    other.nullable().present,
                    op("=", nonNull().smt, other.nullable().smtOfSort(sort)));
        }

        String smtOfSort(String expected) {
            refuseIf(!sort.equals(expected), "a " + sort + " in place of a " + expected);
            return smt;
        }
    }

    /** A set or map by its name, or a view of a map. A view sees later changes, as in Java. */
    record TableView(String table, Kind kind) implements Symbolic {
        enum Kind {
            SET,
            MAP,
            KEYS,
            VALUES,
            ENTRIES
        }
    }

    record MapEntry(Term key, Term value) implements Symbolic {}

    /** A stream or list: the {@code element} for each {@code key} of a table for which {@code member} holds. */
    record Elements(Term key, String member, Symbolic element) implements Symbolic {
        String exists(String formula) {
            return quantified("exists", and(member, formula));
        }

        String forall(String formula) {
            return quantified("forall", op("=>", member, formula));
        }

        String quantified(String quantifier, String formula) {
            return op(quantifier, "(" + op(key.smt(), key.sort()) + ")", formula);
        }

        /** The formula with this value in place of the key. */
        String at(String value, String formula) {
            return op("let", "(" + op(key.smt(), value) + ")", formula);
        }
    }

    /** The result of {@code count()}, in which 2 stands for every larger number too. */
    record CappedCount(String smt) implements Symbolic {}

    /** The result of {@code findAny()}. */
    record OptionalTerm(Term value) implements Symbolic {}

    default Term nullable() {
        if (this instanceof Term term) {
            return term;
        }
        throw new UnsupportedJava("this use of a value that is no boolean, int, id or record");
    }

    /** Refuses what might throw a NullPointerException, or put null into a table or record. */
    default Term nonNull() {
        refuseIf(this == Special.NULL || !nullable().present().equals(Smt.TRUE), "a value that may be null");
        return nullable();
    }

    default String formula() {
        return nonNull().smtOfSort(Smt.BOOL);
    }

    static Term choose(String condition, Symbolic then, Symbolic otherwise) {
        Term first = then == Special.NULL ? nullLike(otherwise) : then.nullable();
        Term second = otherwise == Special.NULL ? nullLike(then) : otherwise.nullable();
        return new Term(
                first.sort(),
                ite(condition, first.smt(), second.smtOfSort(first.sort())),
                ite(condition, first.present(), second.present()));
    }

    private static Term nullLike(Symbolic other) {
        return new Term(other.nullable().sort(), other.nullable().smt(), Smt.FALSE);
    }
}
