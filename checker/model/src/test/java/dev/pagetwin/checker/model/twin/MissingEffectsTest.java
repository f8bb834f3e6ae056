package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The reference fails if one of its classes leaves out its flushes or its cache maintenance. */
class MissingEffectsTest {
    @ParameterizedTest
    @CsvSource({
        "zap, Zap, flushed, NoStaleTranslation",
        "fork, Fork, flushed, NoStaleTranslation",
        "aging, Age, flushed, AgedPteIsFlushed",
        "mprotect+thp, Pmd, flushed, BreakBeforeMake",
        "mprotect+thp, Mprotect, flushed, NoStaleTranslation",
        "tag-storage+zap, TagStorage, dataCleaned, CachesAreCleanAtChangeOfUse",
        "tag-storage+zap, TagStorage, tagsCleaned, CachesAreCleanAtChangeOfUse"
    })
    void aMonitorNoticesTheOmission(String presetName, String caller, String event, String monitor) {
        Preset preset = Presets.get(presetName);
        Generator generator = new Generator(preset);
        Set<String> broken = new HashSet<>();
        for (int seed = 0; seed < 200 && !broken.contains(monitor); seed++) {
            Twin twin = new Twin(preset.bounds(), Designs.reference(), Compare.STATE, RunObserver.NONE);
            omit(twin.implementation(), caller, event);
            Generator.RandomRun run = generator.randomRun(seed);
            Divergence divergence = null;
            for (int step = 0; step < 40 && divergence == null; step++) {
                divergence = twin.step(run.nextOrNearMiss(twin.machine()));
            }
            if (divergence != null) {
                broken.addAll(divergence.broken());
            }
        }
        assertThat(broken).contains(monitor);
    }

    /** These events change nothing in the kernel, so to hide one is to delete its call. */
    private static void omit(Implementation impl, String caller, String event) {
        InvocationHandler filter = (_, method, arguments) ->
                method.getName().equals(event) && isCalledBy(caller) ? null : method.invoke(impl.eventLog(), arguments);
        impl.kernel().setListener((HardwareListener) Proxy.newProxyInstance(
                HardwareListener.class.getClassLoader(), new Class<?>[] {HardwareListener.class}, filter));
    }

    private static boolean isCalledBy(String className) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith("." + className)));
    }
}
