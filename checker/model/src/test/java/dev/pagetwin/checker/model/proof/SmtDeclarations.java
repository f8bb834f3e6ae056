package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.op;
import static dev.pagetwin.checker.model.proof.UnsupportedJava.refuseIf;

import dev.pagetwin.checker.model.proof.Symbolic.Term;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;

/** Declares the sorts and functions that formulas use. */
final class SmtDeclarations {
    private final CoreSource source;
    private final StringBuilder text = new StringBuilder();
    private final Set<String> sorts = new HashSet<>();
    private int names;

    SmtDeclarations(CoreSource source) {
        this.source = source;
    }

    String freshName(String prefix) {
        return prefix + "!" + names++;
    }

    /** Declares a function about which nothing is known, and returns its name. */
    String function(String prefix, List<String> domain, String range) {
        String name = freshName(prefix);
        add(op("declare-fun", name, "(" + String.join(" ", domain) + ")", range));
        return name;
    }

    void add(String command) {
        text.append(command).append('\n');
    }

    /**
     * An id, such as a Pfn, is a sort of any size. A record or sealed interface is a datatype. An int is an unbounded
     * integer, which is safe because no arithmetic is translated, so nothing can overflow.
     */
    String sortOf(TypeMirror type) {
        if (type.getKind() == TypeKind.BOOLEAN) {
            return Smt.BOOL;
        }
        if (type.getKind() == TypeKind.INT || nameOf(classOf(type)).equals(Integer.class.getName())) {
            return Smt.INT;
        }
        TypeElement element = classOf(type);
        List<? extends TypeMirror> interfaces = element.getInterfaces();
        String name = nameOf(element);
        if (!source.declares(element)) {
            boolean isId = interfaces.stream()
                    .anyMatch(parent -> nameOf(classOf(parent)).equals(Id.class.getName()));
            refuseIf(!isId || element.getKind() != ElementKind.RECORD, "the type " + type);
            if (sorts.add(name)) {
                add(op("declare-sort", name, "0"));
            }
        } else if (!interfaces.isEmpty()) {
            refuseIf(interfaces.size() > 1, "the type " + type + ", which has several interfaces");
            return sortOf(interfaces.get(0));
        } else if (sorts.add(name)) {
            List<? extends TypeMirror> cases =
                    element.getKind().isInterface() ? element.getPermittedSubclasses() : List.of(type);
            refuseIf(cases.isEmpty(), "the interface " + type + ", which is not sealed");
            List<String> constructors =
                    cases.stream().map(this::declarationOfCase).toList();
            add(op("declare-datatype", name, "(" + String.join(" ", constructors) + ")"));
        }
        return name;
    }

    private String declarationOfCase(TypeMirror type) {
        List<String> parts = new ArrayList<>(List.of(constructorOf(type)));
        for (Element component : classOf(type).getRecordComponents()) {
            parts.add(op(selectorOf(component), sortOf(component.asType())));
        }
        return "(" + String.join(" ", parts) + ")";
    }

    String constructorOf(TypeMirror type) {
        TypeElement element = classOf(type);
        refuseIf(element.getKind() != ElementKind.RECORD || !source.declares(element), "the type " + type + " here");
        return "new." + nameOf(element);
    }

    Term componentOf(Term record, Element component) {
        return new Term(sortOf(component.asType()), op(selectorOf(component), record.smt()));
    }

    private static String selectorOf(Element component) {
        return nameOf((TypeElement) component.getEnclosingElement()) + "." + component.getSimpleName();
    }

    static TypeElement classOf(TypeMirror type) {
        refuseIf(type.getKind() != TypeKind.DECLARED, "the type " + type);
        return (TypeElement) ((DeclaredType) type).asElement();
    }

    static String nameOf(TypeElement type) {
        return type.getQualifiedName().toString();
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
