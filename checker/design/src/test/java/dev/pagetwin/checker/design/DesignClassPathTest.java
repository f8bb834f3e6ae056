package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import java.io.File;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DesignClassPathTest {
    @TempDir
    private Path empty;

    @Test
    void aWildcardWithoutJarsNeverBecomesAPath() {
        String text = empty + "/*" + File.pathSeparator + "missing";
        assertThat(DesignClassPath.parse(text)).containsExactly(Path.of("missing"));
    }

    @Test
    void aWildcardAloneMustMatchAJar() {
        assertThatThrownBy(() -> DesignClassPath.parse(empty + "/*"))
                .isInstanceOf(BadInput.class)
                .hasMessageContaining("has no jar");
    }
}
