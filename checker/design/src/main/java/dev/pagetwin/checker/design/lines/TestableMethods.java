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
 * Chooses the methods of a design (the implementation under test) that a random test is expected to run.
 * {@link LineCoverage} reports unexecuted lines only in these methods. The methods through which pagetwin calls a
 * design are its <em>hooks</em>.
 *
 * <p>The following code is exempt, which means that a test need not run it:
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
    /** The exempt hooks, each given by its name and JVM descriptor. */
    private static final Set<String> EXEMPT_HOOKS =
            Set.of("canSave()Z", "save()[J", "load([J)V", "savesAtUnmap()Z", "scrubs()Z");

    /** All hooks, in the same notation. */
    private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
            .flatMap(kind -> Stream.of(kind.getMethods()))
            .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
            .collect(Collectors.toSet());

    private final ReachableCode code;

    /** The internal name of the design's class, such as {@code example/BySlot}. */
    private final String design;

    private TestableMethods(String design, ReachableCode code) {
        this.design = design;
        this.code = code;
    }

    /**
     * Returns the methods that a test is expected to run.
     *
     * @param design the internal name of the design's class
     */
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

        // Expect every method that exempt code does not call, even if nothing seems to call it. It may be a callback.
        // Or it may be meant as a hook but have the wrong signature, and then the user should learn that it never ran.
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

    /** Whether a call on the design runs another method with the same signature. */
    private boolean isOverridden(DesignMethod method) {
        return code.resolve(design, method.signature()).noneMatch(method::equals);
    }

    /** All static initialisers, and the design's public constructors if it has several. */
    private List<DesignMethod> exemptInitialisers() {
        List<DesignMethod> constructors = code.publicConstructors(design);
        Stream<DesignMethod> alternativeConstructors = constructors.size() > 1 ? constructors.stream() : Stream.empty();
        Stream<DesignMethod> staticInitialisers =
                code.methods().stream().filter(method -> method.signature().equals(DesignMethod.STATIC_INITIALISER));
        return Stream.concat(alternativeConstructors, staticInitialisers).toList();
    }

    /** The methods that a method calls only to build the message of a failed assertion. */
    private List<DesignMethod> calledOnlyByFailedAssertions(DesignMethod method) {
        List<DesignMethod.Callee> passing = method.calleesInPassingTest();
        return method.allCallees().stream()
                .filter(callee -> !passing.contains(callee))
                .flatMap(code::possibleTargets)
                .toList();
    }

    /** The lambdas that a method creates, and the targets of its method references. */
    private List<DesignMethod> lambdasIn(DesignMethod method) {
        return method.allCallees().stream()
                .filter(DesignMethod.Callee::deferred)
                .flatMap(code::possibleTargets)
                .toList();
    }

    /**
     * The given methods, and all methods that they call directly or indirectly. The search does not enter static
     * initialisers, and ignores the calls that build the message of a failed assertion.
     */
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
