package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.search.Patch;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kernels and the patch of a search, as sent to a cluster. Its {@link #digest} names the saved results. */
public record Campaign(VmConfig vm, @Nullable VmConfig base, Capabilities kernel, Patch patch) {
    /** Another build of pagetwin may test differently, so it must not reuse saved results. */
    private static final String VERSION = version();

    /** A digest of everything that can affect the result of a test, apart from the test itself. */
    String digest() {
        VmConfig unpatched = base;
        return Digest.of(
                VERSION,
                digest(vm),
                unpatched == null ? "" : digest(unpatched),
                kernel.missing().keySet().toString(),
                Codec.encode(patch));
    }

    List<VmConfig> vms() {
        VmConfig unpatched = base;
        return unpatched == null ? List.of(vm) : List.of(vm, unpatched);
    }

    private static String digest(VmConfig vm) {
        return Digest.of(
                Digest.of(bytes(vm.image())),
                Digest.of(bytes(vm.initramfs())),
                vm.host().qemuVersion().toString(),
                vm.parameters(),
                vm.settings().toString());
    }

    /** The digest of pagetwin's jar, or empty if its classes are in a directory. */
    private static String version() {
        try {
            CodeSource code = Campaign.class.getProtectionDomain().getCodeSource();
            if (code == null) {
                return "";
            }
            Path jar = Path.of(code.getLocation().toURI());
            return Files.isRegularFile(jar) ? Digest.of(bytes(jar)) : "";
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** @throws BadInput if the file cannot be read */
    static byte[] bytes(Path input) {
        try {
            return Files.readAllBytes(input);
        } catch (IOException e) {
            throw new BadInput(input + ": cannot be read, " + Output.reason(e));
        }
    }
}
