package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.and;
import static dev.pagetwin.checker.model.proof.Smt.ite;
import static dev.pagetwin.checker.model.proof.Smt.not;
import static dev.pagetwin.checker.model.proof.Smt.op;

import dev.pagetwin.checker.model.proof.Symbolic.CappedCount;
import dev.pagetwin.checker.model.proof.Symbolic.Elements;
import dev.pagetwin.checker.model.proof.Symbolic.OptionalTerm;
import dev.pagetwin.checker.model.proof.Symbolic.Term;
import java.util.List;

/** What the methods of streams and lists do. None of these depends on the order of the elements. */
record SymbolicStreams(SmtDeclarations declarations, SymbolicControl control) {
    /** A method that takes a function, whose result for an element is {@code result}. */
    Symbolic callWithFunction(Elements elements, String method, Symbolic result) {
        return switch (method) {
            case "filter" -> new Elements(elements.key(), and(elements.member(), result.formula()), elements.element());
            case "map" -> new Elements(elements.key(), elements.member(), result.nonNull());
            case "allMatch" -> Term.bool(elements.forall(result.formula()));
            case "anyMatch" -> Term.bool(elements.exists(result.formula()));
            case "noneMatch" -> Term.bool(not(elements.exists(result.formula())));
            default -> throw new UnsupportedJava("the method " + method + " of a stream or list");
        };
    }

    Symbolic call(Elements elements, String method, List<Symbolic> arguments) {
        return switch (method + "/" + arguments.size()) {
            case "stream/0", "toList/0" -> elements;
            case "contains/1" ->
                Term.bool(elements.exists(arguments.get(0).nonNull().isEqualTo(elements.element())));
            case "count/0" -> count(elements);
            case "findAny/0" -> findAny(elements);
            default -> throw new UnsupportedJava("the method " + method + " of a stream or list");
        };
    }

    private CappedCount count(Elements elements) {
        Term otherKey = new Term(elements.key().sort(), declarations.freshName("other"));
        Elements others = new Elements(otherKey, elements.at(otherKey.smt(), elements.member()), otherKey);
        String hasTwo =
                elements.exists(others.exists(op("distinct", elements.key().smt(), otherKey.smt())));
        return new CappedCount(ite(hasTwo, "2", ite(elements.exists(Smt.TRUE), "1", "0")));
    }

    /** Each call may choose any member, and another one for each element of the loops and streams around it. */
    private OptionalTerm findAny(Elements elements) {
        List<Term> outerKeys = control.enclosing.stream().map(Elements::key).toList();
        String choice = declarations.function(
                "choice",
                outerKeys.stream().map(Term::sort).toList(),
                elements.key().sort());
        String chosen = op(choice, outerKeys.stream().map(Term::smt).toArray(String[]::new));
        String hasMember = elements.exists(Smt.TRUE);
        String axiom = op("=>", hasMember, elements.at(chosen, elements.member()));
        for (Elements outer : control.enclosing) {
            axiom = outer.quantified("forall", axiom);
        }
        declarations.add(op("assert", axiom));
        Term element = elements.element().nonNull();
        return new OptionalTerm(new Term(element.sort(), elements.at(chosen, element.smt()), hasMember));
    }
}
