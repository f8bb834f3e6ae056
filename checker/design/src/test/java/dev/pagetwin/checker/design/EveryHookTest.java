package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.hooks.FoldingHooks;
import dev.pagetwin.checker.model.design.hooks.LazyBlockHooks;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.path.shared.HookWiring;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Presets;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import outside.TagDesigns;

/** A hook that is never called, or always with the same value, would let any mistake in it pass. */
@Tag("slow")
class EveryHookTest {
    private static final List<Class<?>> KINDS = List.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class);

    /** The first runs of a default check. */
    private static final int RUNS = 1_000;

    /** Up to two values of each argument of each hook that was called. */
    private final Map<Method, List<Set<Object>>> arguments = new HashMap<>();

    private final Set<String> hooksOfStep = new HashSet<>();

    @ParameterizedTest
    @CsvSource({
        "outside.TagDesigns$Plain, 135",
        "dev.pagetwin.checker.model.design.hooks.FoldingHooks, 91",
        "dev.pagetwin.checker.model.design.hooks.LazyBlockHooks, 32"
    })
    void hooksMeetTheirCallersWithoutASeed(Class<? extends DesignHooks> type, int pairs) throws Exception {
        Set<String> hookAndCaller = new TreeSet<>();
        List<ExhaustiveRun> runs = ExhaustiveRun.all(UserDesign.of(type)).stream()
                .filter(cases -> cases.preset().name().equals("page-states"))
                .toList();
        for (ExhaustiveRun cases : runs) {
            LiveRun run = boot(type, cases.preset().bounds());
            hooksOfStep.clear();
            cases.run(run.skippingInvariantsWhileEqual().afterEachStep(op -> {
                String caller = op instanceof Raced ? "a race" : Ops.kindOf(op).name();
                hooksOfStep.forEach(hook -> hookAndCaller.add(hook + " in " + caller));
                hooksOfStep.clear();
            }));
            assertThat(run.divergence()).isNull();
        }

        // The checker asks these itself, after any step.
        hookAndCaller.removeIf(pair -> pair.matches("(get|expected.*|leakedTags|saves.*) in .*"));
        assertThat(hookAndCaller).hasSize(pairs);
        assertThat(ExhaustiveRun.describe(runs)).matches("[\\d,]+ pairs of a call and a page's state");
    }

    @Test
    void aDefaultCheckCallsEachHookWithSeveralValuesOfEachArgument() throws Exception {
        for (Class<? extends DesignHooks> type :
                List.of(TagDesigns.Plain.class, MteSaveAtUnmap.class, FoldingHooks.class, LazyBlockHooks.class)) {
            search(type);
        }

        assertThat(gapsOf(KINDS.stream())).isEmpty();
    }

    private List<String> gapsOf(Stream<Class<?>> kinds) {
        return kinds.flatMap(kind -> Stream.of(kind.getDeclaredMethods()))
                .flatMap(this::gaps)
                .toList();
    }

    private Stream<String> gaps(Method hook) {
        List<Set<Object>> seen = arguments.get(hook);
        if (seen == null) {
            return Stream.of(hook.getName() + " is never called");
        }
        return IntStream.range(0, seen.size())
                .filter(i -> seen.get(i).size() < 2)
                .mapToObj(i -> hook.getName() + " always has " + hook.getParameters()[i].getName() + "=" + seen.get(i));
    }

    private void search(Class<? extends DesignHooks> type) throws Exception {
        UserDesign user = UserDesign.of(type);
        RunSchedule schedule =
                new RunSchedule(user, Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        for (int number = 0; number < RUNS && !gapsOf(kindsOf(type)).isEmpty(); number++) {
            PlannedRun planned = schedule.planRun(number, number);
            LiveRun run = boot(type, planned.preset().bounds());
            planned.script().accept(run.skippingInvariantsWhileEqual().limitedTo(planned.maxSteps()));
            assertThat(run.divergence()).isNull();
        }
    }

    private LiveRun boot(Class<? extends DesignHooks> type, Bounds bounds) throws Exception {
        DesignHooks hooks = recording(type.getConstructor().newInstance());
        if (hooks instanceof ArchHooks tags) {
            // A check asks for these two when it loads the design.
            assertThat(bounds.profile().scrub()).isEqualTo(tags.scrubs());
            assertThat(bounds.profile().save() == Profile.SaveAt.UNMAP).isEqualTo(tags.savesAtUnmap());
        }
        Kernel kernel = Reference.bootWithStaleTags(
                bounds,
                hooks instanceof ArchHooks tags ? tags : Reference.hooksFor(bounds.profile()),
                HookWiring.addTo(Paths.REFERENCE, hooks, type, service -> {}));
        return new LiveRun(new Twin(bounds, kernel, Compare.REFINEMENT, RunObserver.NONE));
    }

    private static Stream<Class<?>> kindsOf(Class<?> design) {
        return KINDS.stream().filter(kind -> kind.isAssignableFrom(design));
    }

    /** A default that the design has not overridden runs on the proxy, so that the hooks that it calls count too. */
    private DesignHooks recording(DesignHooks design) {
        Class<?>[] kinds = kindsOf(design.getClass()).toArray(Class<?>[]::new);
        return (DesignHooks) Proxy.newProxyInstance(getClass().getClassLoader(), kinds, (proxy, hook, values) -> {
            hooksOfStep.add(hook.getName());
            List<Set<Object>> seen = arguments.computeIfAbsent(
                    hook,
                    key -> Stream.<Set<Object>>generate(HashSet::new)
                            .limit(key.getParameterCount())
                            .toList());
            for (int i = 0; i < seen.size(); i++) {
                if (seen.get(i).size() < 2) {
                    seen.get(i).add(values[i]);
                }
            }
            boolean isInherited = design.getClass()
                    .getMethod(hook.getName(), hook.getParameterTypes())
                    .isDefault();
            return isInherited ? InvocationHandler.invokeDefault(proxy, hook, values) : hook.invoke(design, values);
        });
    }
}
