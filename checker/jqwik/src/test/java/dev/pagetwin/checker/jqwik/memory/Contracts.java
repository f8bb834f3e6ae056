package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.memory.Memory;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.tools.ToolProvider;

/** Runs {@link MemoryContract} on jqwik's engine, as a user's build would. */
final class Contracts {
    private static Supplier<? extends Memory> boot;
    private static Duration timeLimit;

    private Contracts() {}

    static class Chosen implements MemoryContract {
        @Override
        public Memory boot() {
            return boot.get();
        }

        @Override
        public Duration timeLimit() {
            return timeLimit;
        }
    }

    static Jqwik.Result run(Supplier<? extends Memory> memory, long seed, int chains, Path directory) {
        return run(memory, seed, chains, Duration.ofMinutes(1), directory);
    }

    static Jqwik.Result run(Supplier<? extends Memory> memory, long seed, int chains, Duration limit, Path directory) {
        boot = memory;
        timeLimit = limit;
        return run(Chosen.class, seed, chains, directory);
    }

    /** jqwik remembers a failure in {@code directory}. */
    static Jqwik.Result run(Class<?> contract, long seed, int chains, Path directory) {
        Properties original = (Properties) System.getProperties().clone();
        System.setProperty("pagetwin.seed", String.valueOf(seed));
        System.setProperty("pagetwin.tries", String.valueOf(chains));
        try {
            return Jqwik.run(contract, "followsTheSpecification", directory);
        } finally {
            System.setProperties(original);
        }
    }

    /** The printed Java of a failure, within its {@code try}. */
    static List<String> statementsOf(Jqwik.Result result) {
        assertThat(result.message()).as("the failure").isNotNull();
        return result.message()
                .lines()
                .filter(line -> line.startsWith("    "))
                .map(String::strip)
                .toList();
    }

    /** The printed Java of a failure, as a user would paste it. */
    @SuppressWarnings("unchecked")
    static Consumer<Memory> compile(String message, Path temp) throws Exception {
        Path source =
                Files.writeString(temp.resolve("Pasted.java"), """
                import dev.pagetwin.checker.jqwik.memory.MemoryContract;
                import dev.pagetwin.spec.id.Prot;
                import dev.pagetwin.spec.memory.ExtendedMemory;
                import dev.pagetwin.spec.memory.Memory;
                public class Pasted implements java.util.function.Consumer<Memory> {
                    Memory given;
                    Memory boot() { return given; }
                    public void accept(Memory instance) { given = instance; %s
                    }
                }
                """.formatted(message.substring(message.indexOf('\n'))));
        String classpath = System.getProperty("java.class.path");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classpath, source.toString()))
                .isZero();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {temp.toUri().toURL()}, Contracts.class.getClassLoader())) {
            return (Consumer<Memory>)
                    loader.loadClass("Pasted").getConstructor().newInstance();
        }
    }
}
