package dev.pagetwin.checker.linux.report;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Warns the author of a C program if the tested kernel gives it less address space than distributions do. */
public final class AddressSpaceNote {
    private static final long BYTES_PER_GIB = 1L << 30;
    private static final Pattern ADDRESS_BITS = Pattern.compile("CONFIG_ARM64_VA_BITS=(\\d\\d)");
    private static final int USUAL_ADDRESS_BITS = 48;

    private AddressSpaceNote() {}

    public static Optional<String> forConfig(String config) {
        Matcher option = ADDRESS_BITS.matcher(config);
        // String.valueOf is only for the nullness checker, which does not know that the group has matched.
        int bits = option.find() ? Integer.parseInt(String.valueOf(option.group(1))) : USUAL_ADDRESS_BITS;
        if (bits >= USUAL_ADDRESS_BITS) {
            return Optional.empty();
        }
        long gibibytes = (1L << bits) / BYTES_PER_GIB;
        return Optional.of("programs have " + gibibytes + " GiB of address space, and mmap returns ENOMEM beyond that;"
                + " for more, use --config FILE with CONFIG_ARM64_VA_BITS_48=y");
    }
}
