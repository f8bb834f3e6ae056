package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.Bounds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A design may use all of Java 25, or be compiled for an older one. */
@Tag("slow")
class JavaVersionsTest {
    private static final String SWAP = CompiledDesigns.SWAP_OUT + "; swapoff; readahead; unuse";

    /** The argument is a statement that runs at each save. */
    private static final String MODERN = """
            import module java.base;
            import dev.pagetwin.impl.arch.mte.Mte;
            import dev.pagetwin.impl.page.NibbleTags;
            public class Modern extends Mte {
                sealed interface Entry {}
                record Saved(byte[] tags) implements Entry {}
                enum Nothing implements Entry { HERE }
                private static final ScopedValue<Integer> SLOT = ScopedValue.newInstance();
                private final SequencedMap<Integer, Entry> saved;
                public Modern() { saved = LinkedHashMap.newLinkedHashMap(4); super(); }
                private byte[] find(int slot) {
                    return switch (saved.getOrDefault(slot, Nothing.HERE)) {
                        case Saved(byte[] tags) when tags.length > 0 -> tags;
                        case Saved _ -> null;
                        case Nothing.HERE -> null;
                    };
                }
                public boolean prepareToSwap(int pfn, int slot) {
                    if (!env().tagged(pfn)) return true;
                    byte[] tags = new byte[env().geometry().tagBytes()];
                    env().readTags(pfn, tags);
                    ScopedValue.where(SLOT, slot).run(() -> saved.putFirst(SLOT.get(), new Saved(tags)));
                    %s
                    return true;
                }
                public void swapRestore(int slot, int pfn) {
                    if (find(slot) instanceof byte[] tags && env().tryTagLock(pfn)) {
                        env().writeTags(pfn, tags);
                        env().setTagged(pfn);
                    }
                }
                public void swapInvalidatePage(int slot) { saved.remove(slot); }
                public void swapInvalidateArea(int type) {}
                public boolean expectedTags(int mm, int va, int slot, byte[] out) {
                    if (find(slot) != null) NibbleTags.unpack(find(slot), out);
                    return find(slot) != null;
                }
            }
            """;

    @TempDir
    private Path directory;

    private UserDesign modern(String statement) throws Exception {
        Path source = Files.writeString(directory.resolve("Modern.java"), MODERN.formatted(statement));
        return UserDesign.load(DesignSource.compile(source, List.of(), _ -> {}), "");
    }

    @Test
    void java25RunsAndIsCopied() throws Exception {
        UserDesign design = modern("");
        assertThat(CompiledDesigns.run(design, Compare.REFINEMENT, SWAP)).isNull();

        LiveRun swappedOut = CompiledDesigns.take(design, Compare.REFINEMENT, CompiledDesigns.SWAP_OUT);
        Bounds bounds = swappedOut.machine().bounds();
        Kernel kernel = design.boot(bounds);
        swappedOut.ops().forEach(new Twin(bounds, kernel, Compare.REFINEMENT, RunObserver.NONE)::step);
        long[] state = kernel.designState().save();
        DesignHooks other = design.boot(bounds).designState();
        assertThat(other.save()).isNotEqualTo(state);
        other.load(state);
        assertThat(other.save()).isEqualTo(state);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            IO.readln();                                                        | readln()
            Stream.of(1).gather(Gatherers.mapConcurrent(2, i -> i)).toList();   | mapConcurrent()
            ForkJoinPool.commonPool().lazySubmit(ForkJoinTask.adapt(() -> {})); | lazySubmit()
            Thread.ofVirtual().start(() -> {});                                 | ofVirtual()
            """)
    void newSourcesOfNondeterminismAreRefused(String statement, String call) {
        assertThatThrownBy(() -> CompiledDesigns.run(modern(statement), Compare.REFINEMENT, SWAP))
                .hasMessageContainingAll("Modern.java:23", "not deterministic", call);
    }

    @Test
    void aClassForJava17Loads() throws Exception {
        CompiledDesigns.compile(directory, Map.of("BySlot", CompiledDesigns.example("BySlot")), "--release", "17");
        UserDesign design = UserDesign.load("example.BySlot", List.of(directory));
        assertThat(CompiledDesigns.run(design, Compare.REFINEMENT, SWAP)).isNull();
    }
}
