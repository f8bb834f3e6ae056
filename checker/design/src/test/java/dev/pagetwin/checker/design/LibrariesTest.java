package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A design's libraries are treated alike in a test, on the command line and on a worker. */
class LibrariesTest {
    /** Like a real back end, it reads the clock and counts. */
    private static final String LOGGER = """
            package org.slf4j;
            public class TinyLogger {
                private final Thread owner = Thread.currentThread();
                private long lastCall;
                public void debug(String message) { lastCall = System.nanoTime(); }
            }
            """;

    /** Like the maps of fastutil and Guava, it has its own table, caches a view, and counts changes. */
    private static final String TABLE = """
            package net.library;
            import java.util.*;
            public class Table extends AbstractMap<Object, Object> {
                static final class Salt { final long value = LOADED; }
                private static final long LOADED = System.nanoTime();
                private static final Salt SALT = new Salt();
                private static boolean readOnly;
                private final Map<Integer, Object[]> buckets = new HashMap<>();
                private transient Set<Entry<Object, Object>> entries;
                private transient int modCount;
                private Table unvisited;
                public void addPart() { unvisited = new Table(); }
                public static void freeze() { readOnly = true; }
                public static long now() { return System.nanoTime(); }
                public Object put(Object key, Object value) {
                    modCount++;
                    return readOnly ? null : buckets.put(key.hashCode(), new Object[] {key, value});
                }
                public boolean containsKey(Object key) { return buckets.containsKey(key.hashCode()); }
                public Set<Entry<Object, Object>> entrySet() {
                    if (entries == null) entries = new AbstractSet<>() {
                        public int size() { return buckets.size(); }
                        public Iterator<Entry<Object, Object>> iterator() {
                            return buckets.values().stream().map(pair -> Map.entry(pair[0], pair[1])).iterator();
                        }
                    };
                    return entries;
                }
            }
            """;

    private static final String HELPER = """
            package helper;
            public class Keys {
                public static Object of(String kind) {
                    if (kind.equals("clock")) return net.library.Table.now();
                    return kind.equals("array") ? new byte[0] : kind;
                }
            }
            """;

    private static final String DESIGN = """
            package example;
            public class Logged extends BySlot {
                private static final org.slf4j.TinyLogger LOG = new org.slf4j.TinyLogger();
                private final org.slf4j.TinyLogger log = new org.slf4j.TinyLogger();
                private final System.Logger jdkLog = System.getLogger("design");
                private final net.library.Table table = new net.library.Table();
                public Logged(String keyKind) {
                    table.put(helper.Keys.of(keyKind), 1);
                    table.addPart();
                }
                @Override public void leakedTags(java.util.function.Consumer<String> report) {
                    LOG.debug("asked");
                    log.debug("asked");
                    table.put("text", 1);
                }
            }
            """;

    private static List<Path> classpath;

    enum FrontEnd {
        TEST,
        COMMAND_LINE,
        WORKER
    }

    /** A design keeps its jars open, and Windows cannot delete an open file. So mvn clean deletes them. */
    @BeforeAll
    static void compile() throws IOException {
        Path classes = Files.createTempDirectory(
                Files.createDirectories(Path.of("target").toAbsolutePath()), "designs");
        CompiledDesigns.compile(
                classes,
                Map.of(
                        "TinyLogger",
                        LOGGER,
                        "Table",
                        TABLE,
                        "Keys",
                        HELPER,
                        "Logged",
                        DESIGN,
                        "BySlot",
                        CompiledDesigns.example("BySlot")));
        classpath = List.of(
                CompiledDesigns.moveToJar(classes, "example", classes.resolve("design.jar")),
                CompiledDesigns.moveToJar(classes, "org", classes.resolve("logging.jar")),
                CompiledDesigns.moveToJar(classes, "net", classes.resolve("library.jar")),
                classes);
    }

    private static ClassLoader testLoader() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Path entry : classpath) {
            urls.add(entry.toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), LibrariesTest.class.getClassLoader());
    }

    private static UserDesign load(FrontEnd frontEnd, String keyKind) throws Exception {
        String name = "example.Logged(" + keyKind + ")";
        return switch (frontEnd) {
            case TEST -> UserDesign.of(testLoader().loadClass("example.Logged"), List.of(keyKind));
            case COMMAND_LINE -> UserDesign.load(name, classpath);
            case WORKER ->
                UserDesign.load(name, new UserDesignClasses().unpack(new UserDesignClasses().pack(classpath)));
        };
    }

    @ParameterizedTest
    @EnumSource
    void loggersAndCachedViewsRunAndAreCopied(FrontEnd frontEnd) throws Exception {
        UserDesign design = load(frontEnd, "text");
        assertThat(CompiledDesigns.run(design, Compare.REFINEMENT, CompiledDesigns.SWAP_OUT))
                .isNull();
        Kernel kernel = design.boot(Presets.get("tiny-swap").bounds());
        long[] saved = kernel.designState().save();
        kernel.designState().load(saved);
        // This runs the design's leakedTags, which logs and puts the same entry again.
        kernel.designState().leakedTags(leak -> {});
        assertThat(kernel.designState().save()).isEqualTo(saved);
    }

    @ParameterizedTest
    @EnumSource
    void aClockInALibraryIsRefusedAtTheLineOfItsCaller(FrontEnd frontEnd) {
        assertThatThrownBy(() -> load(frontEnd, "clock"))
                .isInstanceOf(Unsupported.class)
                .hasMessageStartingWith("Keys.java:4: the design is not deterministic");
    }

    @Test
    void aTableThatLosesItsKeysInACopyIsRefused() throws Exception {
        DesignHooks state = load(FrontEnd.COMMAND_LINE, "array")
                .boot(Presets.get("tiny-swap").bounds())
                .designState();
        assertThatThrownBy(() -> state.load(state.save()))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining("hashes its contents by identity");
    }

    @Test
    void theClassPathForAReplayHasTheLibraries() throws Exception {
        assertThat(load(FrontEnd.TEST, "text").classpath()).containsAll(classpath);
    }

    @Test
    void aSettingInALibraryIsNotDropped() throws Exception {
        ClassLoader test = testLoader();
        test.loadClass("net.library.Table").getMethod("freeze").invoke(null);
        assertThatThrownBy(() -> UserDesign.of(test.loadClass("example.Logged"), List.of("text")))
                .hasMessageStartingWith("net.library.Table.readOnly: the test has set this static field");
    }
}
