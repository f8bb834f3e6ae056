package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.common.host.Section;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds a {@link Layout} from a kernel's BTF and symbols. A line of {@code stock-layout.txt} says where to look, as in
 * {@code TASK_MM offsetof task_struct mm}, or gives a constant. The first line for a name that works counts.
 */
public final class StockLayout {
    private StockLayout() {}

    /**
     * @throws Unsupported if the page size is not 4K, or the types and symbols do not suffice to read pages, swap slots
     *     and saved tags
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static Layout read(Runner runner) {
        if (runner.vm().pageSize() != GuestPages.PAGE_SIZE) {
            throw new Unsupported("found pages of " + runner.vm().pageSize() + " bytes, expected 4K pages");
        }
        Btf btf = Btf.parse(runner.readFile("/sys/kernel/btf/vmlinux").allText().getBytes(StandardCharsets.ISO_8859_1));
        String symbols = runner.readFile("/proc/kallsyms").allText();
        Map<String, Long> values = new TreeMap<>();
        for (String line : Section.lines(StockLayout.class, "stock-layout.txt")) {
            String[] words = line.split(" +");
            Long value = switch (words[1]) {
                case "offsetof" -> btf.offsetOf(words[2], words[3]);
                case "sizeof" -> btf.sizeOf(words[2]);
                case "enum" -> btf.enumerator(words[2]);
                case "bit" -> mask(btf.enumerator(words[2]));
                case "symbol" -> address(symbols, words[2]);
                default -> Long.decode(words[1]);
            };
            if (value != null) {
                values.putIfAbsent(words[0], value);
            }
        }
        Layout layout = new Layout(values);
        // Reading saved tags needs pages and swap slots too, so this checks all three.
        List<String> missing = layout.missing(Layout.Part.SAVED_TAGS);
        if (!missing.isEmpty()) {
            throw new Unsupported(
                    "the kernel's BTF and symbols lack " + missing.get(0) + "; this needs a stock kernel from 6.12 on");
        }
        return layout;
    }

    private static @Nullable Long mask(@Nullable Long bit) {
        return bit == null ? null : Long.valueOf(1L << bit);
    }

    /**
     * The last symbol of a name counts: hibernation and swap each have an {@code mte_pages}, and swap's is linked
     * later.
     */
    private static @Nullable Long address(String kallsyms, String symbol) {
        // A line has the address, the type and the name, as in "ffff800080010000 T _stext".
        int beforeName = kallsyms.lastIndexOf(" " + symbol + "\n");
        if (beforeName < 0) {
            return null;
        }
        int lineStart = kallsyms.lastIndexOf('\n', beforeName) + 1;
        int addressEnd = kallsyms.indexOf(' ', lineStart);
        return Long.parseUnsignedLong(kallsyms, lineStart, addressEnd, /* radix= */ 16);
    }
}
