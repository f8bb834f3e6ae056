package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.litmus.RunOutcome;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/** Names for some bits of a 64-bit word, such as a PTE. */
record NamedBits(Map<String, Long> maskByName, long allBits) {
    /** Parses names and bit numbers, such as {@code valid=0 user=6}. */
    static NamedBits parse(String text) {
        Map<String, Long> maskByName = new LinkedHashMap<>();
        long union = 0;
        for (String definition : text.split(" ")) {
            String[] parts = definition.split("=");
            long bit = 1L << Integer.parseInt(parts[1]);
            maskByName.put(parts[0], bit);
            union |= bit;
        }
        return new NamedBits(maskByName, union);
    }

    boolean defines(String name) {
        return maskByName.containsKey(name);
    }

    boolean isSet(String name, long word) {
        return (word & maskByName.getOrDefault(name, 0L)) != 0;
    }

    Map<String, String> facts(long word) {
        Map<String, String> facts = new LinkedHashMap<>();
        maskByName.keySet().forEach(name -> facts.put(name, isSet(name, word) ? RunOutcome.YES : RunOutcome.NO));
        return facts;
    }

    String text(long word) {
        StringJoiner names = new StringJoiner("|").setEmptyValue("empty");
        for (String name : maskByName.keySet()) {
            if (isSet(name, word)) {
                names.add(name);
            }
        }
        return names.toString();
    }
}
