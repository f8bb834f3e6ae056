package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Says how each single counter of the kernel may behave on a correct kernel, by the rules in {@code counters.txt}. */
final class CounterTypes {
    private static final List<TypeRule> TYPE_RULES = readTypeRules();
    private static final Map<String, Type> TYPES_BY_QUANTITY = new ConcurrentHashMap<>();

    private record TypeRule(Type type, Pattern quantities) {}

    private CounterTypes() {}

    static LeakCounter counterOf(String quantity, Term term) {
        return LeakCounter.rising(quantity, TYPES_BY_QUANTITY.computeIfAbsent(quantity, CounterTypes::typeOf), term);
    }

    /** The first matching rule wins. A counter without a rule only has to stay at 0 or above. */
    private static Type typeOf(String quantity) {
        for (TypeRule rule : TYPE_RULES) {
            if (rule.quantities().matcher(quantity).matches()) {
                return rule.type();
            }
        }
        return Type.UNCONSTRAINED;
    }

    /** Each line has a type, a space, and a regular expression for quantities. */
    private static List<TypeRule> readTypeRules() {
        List<TypeRule> rules = new ArrayList<>();
        for (String line : Resource.text(CounterTypes.class, "counters.txt").split("\n")) {
            if (!line.isEmpty() && !line.startsWith("#")) {
                String[] columns = line.split(" ", 2);
                rules.add(new TypeRule(Type.valueOf(columns[0].toUpperCase(Locale.ROOT)), Pattern.compile(columns[1])));
            }
        }
        return rules;
    }
}
