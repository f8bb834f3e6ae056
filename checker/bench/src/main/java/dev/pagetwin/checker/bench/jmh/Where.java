package dev.pagetwin.checker.bench.jmh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/** Prints a sampling profile of each operation, with the host's memory speed for comparison. */
public final class Where {
    private static final int WARM = 8;
    private static final int ROUNDS = 60;
    private static final int SHOWN = 6;

    private Where() {}

    /**
     * Arguments: the operations to profile (default: all).
     *
     * @throws IOException if a profile cannot be written or read
     */
    public static void main(String[] args) throws IOException {
        List<String> paths = args.length == 0 ? Region1G.PATHS : List.of(args);
        System.out.printf(
                Locale.ROOT,
                "memory: a copy moves %.1f bytes a ns, a read that misses takes %.0f ns%n",
                MemorySpeed.copied(),
                MemorySpeed.missed());
        for (String path : paths) {
            show(path);
        }
    }

    private static void show(String path) throws IOException {
        for (int i = 0; i < WARM; i++) {
            once(path);
        }
        Map<String, Integer> samples = new HashMap<>();
        long nanos = 0;
        Path file = Files.createTempFile("pagetwin-where", ".jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.ExecutionSample").withPeriod(Duration.ofMillis(1));
            recording.start();
            for (int i = 0; i < ROUNDS; i++) {
                nanos += once(path);
            }
            recording.stop();
            recording.dump(file);
            RecordingFile.readAllEvents(file).forEach(event -> count(event, samples));
        } finally {
            Files.delete(file);
        }
        int totalSamples = samples.values().stream().mapToInt(n -> n).sum();
        System.out.printf(
                Locale.ROOT,
                "%s: %.1f ns a page, %d samples%n",
                path,
                nanos / (double) ROUNDS / FullSize.PAGES,
                totalSamples);
        samples.entrySet().stream()
                .sorted(Map.Entry.<String, Integer>comparingByValue(Comparator.reverseOrder())
                        .thenComparing(Map.Entry.comparingByKey()))
                .limit(SHOWN)
                .forEach(e -> System.out.printf(
                        Locale.ROOT, "  %3d %%  %s%n", 100 * e.getValue() / totalSamples, e.getKey()));
    }

    /** Counts a sample only if it is inside the measured operation. */
    private static void count(RecordedEvent event, Map<String, Integer> samples) {
        boolean inside = event.getStackTrace() != null
                && event.getStackTrace().getFrames().stream()
                        .anyMatch(frame -> frame.getMethod().getName().equals("run")
                                && frame.getMethod().getType().getName().equals(Region1G.class.getName()));
        if (inside) {
            RecordedMethod top = event.getStackTrace().getFrames().get(0).getMethod();
            String type = top.getType().getName();
            samples.merge(type.substring(type.lastIndexOf('.') + 1) + "." + top.getName(), 1, Integer::sum);
        }
    }

    private static long once(String path) {
        Region1G region = new Region1G(FullSize.side("kernel", FullSize.PAGES), FullSize.PAGES, /* aged= */ false);
        region.prepare(path);
        long startNanos = System.nanoTime();
        region.run(path);
        return System.nanoTime() - startNanos;
    }
}
