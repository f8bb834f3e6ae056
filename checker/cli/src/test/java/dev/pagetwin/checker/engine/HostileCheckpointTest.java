package dev.pagetwin.checker.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checkpoints with valid checksums but corrupt contents. */
class HostileCheckpointTest {
    private static final int VARIABLE = 2;

    private final CheckpointTarget target = new CheckpointTarget();

    /** A checkpoint of multi-word states, with matches of the pattern replaced. */
    private String refusal(String pattern, String replacement) throws IOException {
        for (byte[] seed : target.seeds()) {
            if (seed[0] == VARIABLE) {
                String text = new String(seed, StandardCharsets.ISO_8859_1);
                String changed = text.replaceFirst(pattern, replacement);
                assertThat(changed).as(text).isNotEqualTo(text);
                return target.refusal(changed.getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        throw new AssertionError("no such seed");
    }

    @Test
    void aNameThatLeadsOutOfTheDirectoryIsRefused() throws IOException {
        String none = "the manifest has an invalid or duplicate file name";
        assertThat(refusal("frontier-\\d+", "../victim")).isEqualTo(none);
        assertThat(refusal("frontier-\\d+", "manifest")).isEqualTo(none);
        assertThat(refusal("keys-\\d+", "/etc/passwd")).isEqualTo(none);
        assertThat(refusal("frontier-\\d+", "frontier-x")).isEqualTo(none);
    }

    @Test
    void countsThatContradictEachOtherAreRefused() throws IOException {
        assertThat(refusal("(?<=levels\":\\[)1", "2")).matches("it has the keys of \\d+ states instead of \\d+");
        assertThat(refusal("(?<=levels\":\\[)1", "9223372036854775807")).startsWith("it has the keys of");
        assertThat(refusal("(?<=levels\":\\[)1", "-1")).isEqualTo("'levels' has -1 instead of a count");
        assertThat(refusal("(?<=counts\":\\[)\\d+", "-1")).matches("keys-\\d+ has -1 keys .*");
        assertThat(refusal("(?<=counts\":\\[)\\d+", "1073741820"))
                .matches("keys-\\d+ has 1073741820 keys in a partition, at most 1073741819");
        assertThat(refusal("(?<=counts\":\\[)\\d+", "1073741819")).matches("keys-\\d+ has \\d+ bytes instead .*");
        assertThat(refusal("(?<=\\{\"levels\":)\\d+", "1000000000"))
                .startsWith("it has the links of 1000000000 levels");
        assertThat(refusal("(?<=number\":)\\d+", "2147483647")).isEqualTo("the manifest cannot be read");
        assertThat(refusal("(?<=counters\":\\[)", "1,")).isEqualTo("'counters' has 2 numbers instead of 1");
        assertThat(refusal("(frontier..)\\{.*?}", "$1null")).startsWith("found another format");
    }

    @Test
    void aLengthIsRefusedBeforeThereIsRoomMadeForIt() throws IOException {
        List<Long> lengths = new ArrayList<>(List.of(-1L, FrontierReader.MAX + 1L, 1L << 32, Long.MAX_VALUE));
        for (long length : lengths) {
            assertThatThrownBy(() -> restored(length))
                    .isInstanceOf(CheckpointException.class)
                    .hasMessage("the frontier has a state of " + length + " words, at most " + FrontierReader.MAX);
        }
        assertThatThrownBy(() -> restored(FrontierReader.MAX)).isInstanceOf(EOFException.class);
    }

    @TempDir
    private Path temp;

    private void restored(long length) throws IOException {
        SearchDirectory directory = new SearchDirectory(1 << 20);
        directory.open(temp);
        try (WordWriter out = new WordWriter(directory, "words")) {
            out.put(length);
            out.finish();
        } finally {
            directory.close(true);
        }
        try (WordReader in = new WordReader(temp.resolve("words"))) {
            new FrontierReader(new Tangle(9, 2, 1)).next(in);
        }
    }

    @Test
    void aManifestOfMoreThanTheMostBytesIsRefused() throws IOException {
        Path file = temp.resolve("large");
        Files.write(file, new byte[Manifest.MAX_BYTES]);
        assertThatThrownBy(() -> Manifest.read(file)).hasMessageStartingWith("found another format");
        Files.write(file, new byte[Manifest.MAX_BYTES + 1]);
        assertThatThrownBy(() -> Manifest.read(file)).hasMessageStartingWith("found more than 16777216 bytes");
    }

    @Test
    void nothingIsWrittenThroughALink() throws IOException {
        Path directory = Files.createDirectories(temp.resolve("directory"));
        Path outside = Files.writeString(temp.resolve("outside"), "not theirs");
        Options options =
                Options.defaults().withMemory(8 << 20).withPartitions(2).withEvery(Duration.ZERO);
        for (String name : List.of("lock", LinkFile.NAME, "file-%d.tmp")) {
            Set<Path> links = new HashSet<>();
            for (int i = 1; i < 10; i++) {
                links.add(directory.resolve(String.format(name, i)));
            }
            for (Path link : links) {
                Files.createSymbolicLink(link, outside);
            }
            assertThatThrownBy(
                            () -> new Search(CheckpointTarget.MODELS.get(0), options.withCheckpoint(directory)).run())
                    .as(name)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("symbolic link");
            assertThat(outside).as(name).hasContent("not theirs");
            for (Path link : links) {
                Files.deleteIfExists(link);
            }
        }
        assertThat(new Search(CheckpointTarget.MODELS.get(0), options.withCheckpoint(directory))
                        .run()
                        .distinct())
                .isEqualTo(16);
    }
}
