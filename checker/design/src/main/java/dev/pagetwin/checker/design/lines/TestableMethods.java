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
 * Chooses the methods of a design that a random test is expected to run.
 *
 * <p>This code is exempt:
 *
 * <ul>
 *   <li>the hooks {@code canSave}, {@code save} and {@code load}, with which an exhaustive search copies the design's
 *       state;
 *   <li>static initialisers, and the hooks {@code savesAtUnmap} and {@code scrubs}, which return fixed settings. This
 *       code might run only before the test begins;
 *   <li>the design's public constructors if it has several, since a test uses only one of them;
 *   <li>methods of a superclass that the design overrides, unless it calls them with {@code super};
 *   <li>the code that builds the message of a failed assertion;
 *   <li>any method that only exempt code calls, except the lambdas of exempt constructors and static initialisers.
 * </ul>
 */
final class TestableMethods {
    private static final Set<String> EXEMPT_HOOKS =
            Set.of("canSave()Z", "save()[J", "load([J)V", "savesAtUnmap()Z", "scrubs()Z");

    private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
            .flatMap(kind -> Stream.of(kind.getMethods()))
            .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
            .collect(Collectors.toSet());

    private final ReachableCode code;

    private final String design;

    private TestableMethods(String design, ReachableCode code) {
        this.design = design;
        this.code = code;
    }

    static Set<DesignMethod> find(String design, ReachableCode code) {
        return new TestableMethods(design, code).find();
    }

    private Set<DesignMethod> find() {
        Set<DesignMethod> expected = new HashSet<>();
        Set<DesignMethod> exempt = new HashSet<>();

        for (DesignMethod method : instanceMethodsOfDesign()) {
            if (isOverridden(method) || EXEMPT_HOOKS.contains(method.signature())) {
                exempt.add(method);
            } else if (HOOKS.contains(method.signature())) {
                expected.add(method);
            }
        }
        for (DesignMethod initialiser : exemptInitialisers()) {
            exempt.add(initialiser);
            // A lambda that the initialiser creates runs later, during the test.
            expected.addAll(lambdasIn(initialiser));
        }
        for (DesignMethod method : code.methods()) {
            exempt.addAll(calledOnlyByFailedAssertions(method));
        }

        // Expect a method even if nothing seems to call it: it may be a callback, or a hook with a wrong signature.
        Set<DesignMethod> remaining = new HashSet<>(code.methods());
        remaining.removeAll(withCallees(exempt));
        expected.addAll(remaining);

        return withCallees(expected);
    }

    private List<DesignMethod> instanceMethodsOfDesign() {
        return code.declaredAndInheritedMethods(design)
                .filter(DesignMethod::isCallableOnInstance)
                .toList();
    }

    private boolean isOverridden(DesignMethod method) {
        return code.resolve(design, method.signature()).noneMatch(method::equals);
    }

    private List<DesignMethod> exemptInitialisers() {
        List<DesignMethod> constructors = code.publicConstructors(design);
        Stream<DesignMethod> alternativeConstructors = constructors.size() > 1 ? constructors.stream() : Stream.empty();
        Stream<DesignMethod> staticInitialisers =
                code.methods().stream().filter(method -> method.signature().equals(DesignMethod.STATIC_INITIALISER));
        return Stream.concat(alternativeConstructors, staticInitialisers).toList();
    }

    private List<DesignMethod> calledOnlyByFailedAssertions(DesignMethod method) {
        List<DesignMethod.Callee> passing = method.calleesInPassingTest();
        return method.allCallees().stream()
                .filter(callee -> !passing.contains(callee))
                .flatMap(code::possibleTargets)
                .toList();
    }

    private List<DesignMethod> lambdasIn(DesignMethod method) {
        return method.allCallees().stream()
                .filter(DesignMethod.Callee::deferred)
                .flatMap(code::possibleTargets)
                .toList();
    }

    /** Transitive. Ignores static initialisers, and the calls that build the message of a failed assertion. */
    private Set<DesignMethod> withCallees(Set<DesignMethod> callers) {
        Set<DesignMethod> reached = new HashSet<>(callers);
        Deque<DesignMethod> queue = new ArrayDeque<>(callers);
        while (!queue.isEmpty()) {
            DesignMethod method = queue.remove();
            List<DesignMethod> targets = method.calleesInPassingTest().stream()
                    .filter(callee -> !callee.signature().equals(DesignMethod.STATIC_INITIALISER))
                    .flatMap(code::possibleTargets)
                    .toList();
            for (DesignMethod target : targets) {
                boolean isNew = reached.add(target);
                if (isNew) {
                    queue.add(target);
                }
            }
        }
        return reached;
    }
}
