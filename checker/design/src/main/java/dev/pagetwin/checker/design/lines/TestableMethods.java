package dev.pagetwin.checker.design.lines;

import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.objectweb.asm.Type;

/**
 * Chooses the methods whose lines a random test is expected to run. These are exempt, with all that only they call:
 *
 * <ul>
 *   <li>{@code canSave}, {@code save} and {@code load}, which are for {@code explore};
 *   <li>static initialisers, {@code savesAtUnmap} and {@code scrubs}, which may run only once, before the test;
 *   <li>the design's constructors if it has several, since the parameters choose one;
 *   <li>methods of a superclass that the design overrides;
 *   <li>the message of a failed assertion.
 * </ul>
 */
final class TestableMethods {
    private static final Set<String> EXEMPT_HOOKS =
            Set.of("canSave()Z", "save()[J", "load([J)V", "savesAtUnmap()Z", "scrubs()Z");

    private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
            .flatMap(kind -> Stream.of(kind.getMethods()))
            .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
            .collect(Collectors.toSet());

    private TestableMethods() {}

    static Set<DesignMethod> of(String design, DesignCode code) {
        Set<DesignMethod> exempt = new HashSet<>();
        Set<DesignMethod> entries = new HashSet<>();
        code.withInherited(design).filter(DesignMethod::isCallableOnInstance).forEach(method -> {
            if (EXEMPT_HOOKS.contains(method.signature())
                    || code.resolve(design, method.signature()).noneMatch(method::equals)) {
                exempt.add(method);
            } else if (HOOKS.contains(method.signature())) {
                entries.add(method);
            }
        });
        List<DesignMethod> constructors = code.constructors(design);
        if (constructors.size() > 1) {
            exempt.addAll(constructors);
            constructors.forEach(constructor -> entries.addAll(lambdasIn(constructor, code)));
        }
        for (DesignMethod method : code.methods()) {
            List<DesignMethod.Callee> callees = method.callees(method.instructions());
            if (method.signature().equals(DesignMethod.STATIC_INITIALISER)) {
                exempt.add(method);
                entries.addAll(lambdasIn(method, code));
            }
            List<DesignMethod.Callee> passing = method.callees(method.passingInstructions());
            callees.stream()
                    .filter(callee -> !passing.contains(callee))
                    .flatMap(code::targets)
                    .forEach(exempt::add);
        }
        // A method that nothing seems to call counts too: it is a callback, or a hook with a wrong signature.
        Set<DesignMethod> calledByExempt = withCallees(exempt, code);
        code.methods().stream()
                .filter(method -> !calledByExempt.contains(method))
                .forEach(entries::add);
        return withCallees(entries, code);
    }

    /** A lambda that an initialiser makes runs later, like any other code. */
    private static List<DesignMethod> lambdasIn(DesignMethod method, DesignCode code) {
        return method.callees(method.instructions()).stream()
                .filter(DesignMethod.Callee::deferred)
                .flatMap(code::targets)
                .toList();
    }

    private static Set<DesignMethod> withCallees(Set<DesignMethod> callers, DesignCode code) {
        Set<DesignMethod> reached = new HashSet<>(callers);
        Deque<DesignMethod> queue = new ArrayDeque<>(callers);
        while (!queue.isEmpty()) {
            DesignMethod method = queue.remove();
            method.callees(method.passingInstructions()).stream()
                    .filter(callee -> !callee.signature().equals(DesignMethod.STATIC_INITIALISER))
                    .flatMap(code::targets)
                    .filter(reached::add)
                    .forEach(queue::add);
        }
        return reached;
    }
}
