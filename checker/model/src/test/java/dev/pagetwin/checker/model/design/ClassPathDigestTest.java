package dev.pagetwin.checker.model.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.code.ClassFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The digest decides whether {@code explore --table} may keep a row. */
class ClassPathDigestTest {
    @TempDir
    private Path temp;

    private String digestOfJar(String code, String table) throws IOException {
        Path jar = temp.resolve("pagetwin.jar");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new ZipEntry("Unuse.class"));
            out.write(code.getBytes(StandardCharsets.UTF_8));
            out.putNextEntry(new ZipEntry("spec-site/model-checked.tsv"));
            out.write(table.getBytes(StandardCharsets.UTF_8));
        }
        return ClassFiles.digest(List.of(jar));
    }

    @Test
    void changesWithTheCodeOfAJarAndNotWithItsTable() throws IOException {
        assertThat(digestOfJar("code", "one row"))
                .isEqualTo(digestOfJar("code", "two rows"))
                .isNotEqualTo(digestOfJar("edited", "one row"));
    }

    @Test
    void changesWithAClassInADirectory() {
        Output.write(temp.resolve("my/Design.class"), "code");
        String before = ClassFiles.digest(List.of(temp));
        Output.write(temp.resolve("results.tsv"), "one row");
        assertThat(ClassFiles.digest(List.of(temp))).isEqualTo(before);
        Output.write(temp.resolve("my/Design.class"), "edited");
        assertThat(ClassFiles.digest(List.of(temp))).isNotEqualTo(before);
    }
}
