package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.explore.encoding.AnnotatedBits;
import dev.pagetwin.checker.model.explore.encoding.MachineDecoder;
import dev.pagetwin.checker.model.explore.encoding.MachineEncoder;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Tags;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Test;

/** The states are made up from their declared types, so a new component or subtype is tested without a change here. */
class MachineEncoderTest {
    private static final int IDS = 3;
    private static final Bounds BOUNDS = new Bounds(IDS, IDS, IDS, IDS, 2, 16, 16, Profile.DEFAULT)
            .withOffsets(IDS)
            .withDevices(IDS);

    /** The maps that have a value for every id. */
    private static final Set<String> TOTAL =
            Set.of("Machine.pages", "Machine.slots", "Machine.devices", "SharedFile.ghost");

    private final Random random = new Random(1);

    @Test
    void everyComponentSurvivesARoundTripBetweenOtherWords() throws ReflectiveOperationException {
        MachineDecoder decoder = new MachineDecoder(BOUNDS);
        for (int i = 0; i < 200; i++) {
            Machine machine = (Machine) randomValue(Machine.class);
            long[] words = encode(machine);
            long[] padded = new long[words.length + 5];
            Arrays.fill(padded, -1);
            System.arraycopy(words, 0, padded, 2, words.length);
            Machine decoded = decoder.decode(padded, 2, words.length + 3);
            assertThat(decoded).isEqualTo(machine);
            assertThat(decoder.wordsRead()).isEqualTo(words.length);
            assertThat(encode(decoded)).isEqualTo(words);
        }
    }

    @Test
    void refusesAMachineWithOtherBounds() {
        assertThatThrownBy(() ->
                        new MachineEncoder(BOUNDS, new AnnotatedBits()).encode(Machine.boot(BOUNDS.withOffsets(4))))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void refusesAValueThatDoesNotFit() {
        Machine boot = Machine.boot(BOUNDS);
        assertThatThrownBy(() -> encode(boot.withPage(Pfn.of(0), boot.blank().withData(16))))
                .hasMessageContaining("exceeds");
    }

    static long[] encode(Machine machine) {
        AnnotatedBits bits = new AnnotatedBits();
        new MachineEncoder(machine.bounds(), bits).encode(machine);
        return Arrays.copyOf(bits.array(), bits.wordCount());
    }

    private Object randomValue(Class<?> type) throws ReflectiveOperationException {
        if (type == Bounds.class) {
            return BOUNDS;
        } else if (type == Tags.class) {
            return Tags.of((byte) random.nextInt(16), (byte) random.nextInt(16));
        } else if (type == int.class) {
            return random.nextInt(IDS);
        } else if (type == boolean.class) {
            return random.nextBoolean();
        } else if (type.isEnum()) {
            return oneOf(type.getEnumConstants());
        } else if (type.isSealed()) {
            return randomValue(oneOf(type.getPermittedSubclasses()));
        }
        List<Object> values = new ArrayList<>();
        List<Class<?>> types = new ArrayList<>();
        for (RecordComponent component : type.getRecordComponents()) {
            values.add(randomValue(component));
            types.add(component.getType());
        }
        return type.getConstructor(types.toArray(Class<?>[]::new)).newInstance(values.toArray());
    }

    private Object randomValue(RecordComponent component) throws ReflectiveOperationException {
        if (component.getType() != IdMap.class) {
            boolean absent = component.getAnnotatedType().isAnnotationPresent(Nullable.class) && random.nextInt(4) == 0;
            return absent ? null : randomValue(component.getType());
        }
        Type[] keyAndValue = ((ParameterizedType) component.getGenericType()).getActualTypeArguments();
        boolean total = TOTAL.contains(component.getDeclaringRecord().getSimpleName() + "." + component.getName());
        List<Id> ids = new ArrayList<>();
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < IDS; i++) {
            ids.add((Id) ((Class<?>) keyAndValue[0]).getConstructor(int.class).newInstance(i));
            values.add(total || random.nextInt(4) > 0 ? randomValue((Class<?>) keyAndValue[1]) : null);
        }
        return IdMap.of(ids, id -> values.get(id.index()));
    }

    private <T> T oneOf(T[] values) {
        return values[random.nextInt(values.length)];
    }
}
