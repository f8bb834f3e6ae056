package dev.pagetwin.checker.engine;

import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.fuzz.OneLine;
import dev.pagetwin.checker.fuzz.Target;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Fuzz target for resuming from an untrusted checkpoint. An input holds a model number, the NUL-terminated manifest,
 * and each file with a two-byte length prefix. Checksums and lengths given as {@code *} are filled in, so that the
 * fuzzer need not guess them.
 */
public final class CheckpointTarget implements Target {
    static final List<Model> MODELS = List.of(
            new Dials(2, 4, Dials.Form.KEY_ONLY),
            new Dials(2, 4, Dials.Form.FIXED),
            new Dials(2, 4, Dials.Form.VARIABLE, 7, Dials.NEVER),
            new Tangle(40, 2, 11));

    private static final Options OPTIONS = Options.defaults()
            .withWorkers(1)
            .withMemory(8 << 20)
            .withDisk(8 << 20)
            .withPartitions(2)
            .withEvery(Duration.ofHours(1));
    private static final byte[] VICTIM = "what lies beside the directory\n".getBytes(StandardCharsets.UTF_8);

    /** A file in the manifest. Group 1 is its name, which the link file lacks. */
    private static final Pattern FILE = Pattern.compile("\\{(?:\"name\":\"([^\"]*)\")?[^{}]*\"checksum\":[^{}]*}");

    private final Path outside;
    private final Path directory;
    private final Path victim;

    public CheckpointTarget() {
        try {
            // In memory, if there is such a place: each input is a handful of files.
            Path shm = Path.of("/dev/shm");
            outside = Files.isWritable(shm)
                    ? Files.createTempDirectory(shm, "pagetwin-fuzz")
                    : Files.createTempDirectory("pagetwin-fuzz");
            Runtime.getRuntime().addShutdownHook(new Thread(this::delete));
            directory = Files.createDirectories(outside.resolve("directory"));
            victim = outside.resolve("victim");
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public String name() {
        return "checkpoint";
    }

    @Override
    public int longest() {
        return 4096;
    }

    @Override
    public boolean take(byte[] input) throws IOException {
        return input.length > 0 && refusal(input) == null;
    }

    /** The rejection message without the path, or null if the checkpoint is accepted. */
    String refusal(byte[] input) throws IOException {
        empty(directory);
        Files.write(victim, VICTIM);
        lay(input);
        try {
            new Search(MODELS.get((input[0] & 0xff) % MODELS.size()), OPTIONS.withResume(directory)).run();
            return null;
        } catch (CheckpointException e) {
            OneLine.check(e.getMessage());
            return e.getMessage().replaceFirst("^the checkpoint in \\S+ cannot be used: ", "");
        } finally {
            outsideIsAsBefore();
        }
    }

    private void outsideIsAsBefore() throws IOException {
        if (!Arrays.equals(Files.readAllBytes(victim), VICTIM) || names(outside).size() != 2) {
            throw new AssertionError("something was done outside of the directory: " + names(outside));
        }
    }

    // ---- the directory

    private void lay(byte[] input) throws IOException {
        int end = 1;
        while (end < input.length && input[end] != 0) {
            end++;
        }
        Chunks chunks = new Chunks(input, end + 1);
        Matcher file = FILE.matcher(new String(input, 1, end - 1, StandardCharsets.UTF_8));
        StringBuilder json = new StringBuilder();
        while (file.find()) {
            file.appendReplacement(json, Matcher.quoteReplacement(filled(file.group(), name(file), chunks)));
        }
        Files.write(
                directory.resolve(Checkpoint.MANIFEST),
                RecordFormat.withChecksum(file.appendTail(json).toString()));
    }

    private static String name(Matcher file) {
        return Objects.requireNonNullElse(file.group(1), LinkFile.NAME);
    }

    private String filled(String json, String named, Chunks chunks) throws IOException {
        byte[] bytes = chunks.next();
        if (named.equals("../victim")) {
            bytes = VICTIM;
        } else if (named.matches("[a-z0-9-]{1,30}")) {
            Files.write(directory.resolve(named), bytes);
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return json.replace("\"length\":*", "\"length\":" + bytes.length)
                .replace("\"checksum\":*", "\"checksum\":" + crc.getValue());
    }

    private static final class Chunks {
        private final byte[] input;
        private int at;

        Chunks(byte[] input, int at) {
            this.input = input;
            this.at = at;
        }

        byte[] next() {
            if (at + 2 > input.length) {
                return new byte[0];
            }
            int length = (input[at] & 0xff) | (input[at + 1] & 0xff) << 8;
            int from = at + 2;
            at = Math.min(input.length, from + length);
            return Arrays.copyOfRange(input, from, at);
        }
    }

    /** Encodes a saved checkpoint as a fuzz input. */
    static byte[] of(int model, Path saved) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        ByteArrayOutputStream files = new ByteArrayOutputStream();
        head.write(model);
        String json = RecordFormat.read(saved.resolve(Checkpoint.MANIFEST), Manifest.MAX_BYTES);
        for (Matcher file = FILE.matcher(json); file.find(); ) {
            put(saved.resolve(name(file)), files);
        }
        head.writeBytes(json.replaceAll("(\"(length|checksum)\":)\\d+", "$1*").getBytes(StandardCharsets.UTF_8));
        head.write(0);
        head.writeBytes(files.toByteArray());
        return head.toByteArray();
    }

    private static void put(Path file, ByteArrayOutputStream out) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        out.write(bytes.length);
        out.write(bytes.length >> 8);
        out.writeBytes(bytes);
    }

    @Override
    public List<byte[]> seeds() throws IOException {
        List<byte[]> seeds = new ArrayList<>();
        for (int i = 0; i < MODELS.size(); i++) {
            for (int rounds = 1; rounds < 6; rounds += 2) {
                empty(directory);
                stop(MODELS.get(i), rounds);
                seeds.add(of(i, directory));
            }
        }
        return seeds;
    }

    private void stop(Model model, int rounds) throws IOException {
        int[] left = {rounds};
        try {
            new Search(
                            model,
                            OPTIONS.withEvery(Duration.ZERO)
                                    .withCheckpoint(directory)
                                    .withObserver(progress -> {
                                        if (left[0]-- == 0) {
                                            throw new IllegalStateException("stopped");
                                        }
                                    }))
                    .run();
        } catch (IllegalStateException e) {
            // It has saved what there was.
        }
    }

    private static List<Path> names(Path of) throws IOException {
        try (Stream<Path> all = Files.list(of)) {
            return all.sorted().toList();
        }
    }

    private static void empty(Path of) throws IOException {
        for (Path file : names(of)) {
            Files.delete(file);
        }
    }

    private void delete() {
        try {
            empty(directory);
            Files.deleteIfExists(directory);
            Files.deleteIfExists(victim);
            Files.deleteIfExists(outside);
        } catch (IOException e) {
            // A directory of a few bytes is left.
        }
    }
}
