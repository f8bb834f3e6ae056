// SPDX-License-Identifier: Apache-2.0
/* Takes the host's place in a C reproducer: serves the calls, applies the checks, prints KTAP. */

enum {
	REPEATS = 8,
	DELAYS = 1000,
	FURTHER_ALLOCATIONS = 8,
	/* Caches fill once; a leak grows in every round. */
	LEAK_ROUNDS = 6,
	/* Bad page, oops, warning, soft lockup. */
	BAD_TAINTS = 1 << 5 | 1 << 7 | 1 << 9 | 1 << 14
};

#define REBOOT_KEY1 0xfee1dead
#define REBOOT_KEY2 0x28121969
#define REBOOT_POWER_OFF 0x4321fedc

/* One run of the program. Shared, since each process judges its own calls. */
static struct run {
	int pages[ARRAY_SIZE(program)];
	struct result results[ARRAY_SIZE(program)];
	int active, checked;
	char failure[TEXT_SIZE];
	char abandoned[TEXT_SIZE];
} *run;

static int runs, judged_runs;

/* Does not return. */
static void conclude(const char *verdict, const char *skip)
{
	print(1, "# runs: %d, of which passed the checks: %d\n", runs, judged_runs);
	print(1, "%s 1 %s%s%s\n", verdict, test.name, *skip ? " # SKIP " : "", skip);
	/* Lets the console drain. */
	sleep(0, SECOND / 10);
	sys(reboot, REBOOT_KEY1, REBOOT_KEY2, REBOOT_POWER_OFF);
	sys(exit_group, 0);
}

static long tainted(void)
{
	long taints = read_number("/proc/sys/kernel/tainted", "");

	if (taints < 0)
		conclude("ok", "cannot read /proc/sys/kernel/tainted");
	return taints & BAD_TAINTS;
}

static void check_taint(void)
{
	if (tainted()) {
		print(1, "# the kernel is now tainted: 0x%x\n", tainted());
		conclude("not ok", "");
	}
}

/* Formats an observed value. A negative one is always an errno. */
static const char *value_text(char text[TEXT_SIZE], long value)
{
	if (value < 0 && -value <= ARRAY_SIZE(errno_names))
		return errno_names[-value - 1];
	format(text, "%d", (int)value);
	return text;
}

static void apply(const struct check *check, int page, int granule, long value)
{
	static const char *const fields[] = { "data", "tag", "fault", "result" };
	const struct call *call = &program[check->call];
	char place[TEXT_SIZE] = "", found[TEXT_SIZE], expected[TEXT_SIZE];
	int listed = 0;

	for (int i = 0; i < check->count; i++)
		listed |= check->values[i] == value;
	run->checked = 1;
	if (listed != (check->rule == NONE_OF) || *run->failure || *run->abandoned)
		return;
	if (check->field != SEEN_RESULT)
		format(place, ", page %d, granule %d", call->va + call->off + page, granule);
	format(run->failure,
	       check->rule == NONE_OF ? "call %d%s: %s %s, expected another"
	                              : "call %d%s: %s %s, expected %s%s",
	       check->call, place, fields[check->field], value_text(found, value),
	       value_text(expected, check->values[0]),
	       check->count > 1 ? " or another value in checks[]" : "");
}

static void judge_access(int index, const struct access *seen)
{
	int page = run->pages[index]++;

	for (const struct check *check = checks; check->call; check++) {
		if (check->call != index || page < check->first_page || page > check->last_page ||
		    check->field == SEEN_RESULT)
			continue;
		for (int g = check->first_granule; g <= check->last_granule; g++) {
			if (check->field == SEEN_FAULT)
				apply(check, page, g, seen->fault);
			else if (seen->fault == FAULT_NONE)
				apply(check, page, g,
				      (check->field == SEEN_TAG ? seen->tags : seen->data)[g]);
		}
	}
}

static void judge_result(int index, struct result result)
{
	char error[TEXT_SIZE];

	run->results[index] = result;
	for (const struct check *check = checks; check->call; check++) {
		if (check->call == index && check->field == SEEN_RESULT)
			apply(check, 0, 0, result.value);
	}
	if (must_succeed[program[index].type] && result.value < 0 && !*run->abandoned)
		format(run->abandoned, index ? "%s from call %d" : "%s from the setup",
		       value_text(error, result.value), index);
}

static void exchange(struct message *message)
{
	char error[TEXT_SIZE];
	int signal = message->result.value & 0x7f;

	switch (message->type) {
	case MESSAGE_FETCH_SETTING:
		message->setting = user_settings[message->index];
		break;
	case MESSAGE_REFUSED_SETTING:
		/* A kernel without the patch may lack the file, and must still run the test. */
		print(1, "# %s from writing ", value_text(error, message->result.value));
		print(1, "%s", user_settings[message->index].path);
		print(1, "\n");
		break;
	case MESSAGE_STEP:
	case MESSAGE_FETCH:
		if (message->index >= (u32)shared->request.calls)
			message->index = 0;
		message->call = program[message->index];
		message->call.len = message->call.len ?: 1;
		message->call.granules = message->call.granules ?: 1;
		message->call.pages = message->call.pages ?: 1;
		message->call.count = message->call.count ?: 1;
		break;
	case MESSAGE_ACCESS:
		judge_access(message->index, &message->access);
		break;
	case MESSAGE_RESULT:
		judge_result(message->index, message->result);
		break;
	case MESSAGE_TEXT:
		sys(write, 1, message->text, message->size);
		break;
	case MESSAGE_DIED:
		format(test.process_dies ? run->failure : run->abandoned,
		       signal ? "a process was killed by signal %d" : "a process exited with %d",
		       signal ?: (int)message->result.value >> 8);
		break;
	case MESSAGE_ERROR:
		/* The boot tries every feature. If the program needs one, its own request fails
		 * too. */
		if (run && run->active && !*run->abandoned)
			format(run->abandoned, "%s from %s",
			       value_text(error, message->error.value), message->error.request);
		break;
	case MESSAGE_STALL:
		/* The process may be unkillable, so the verdict cannot wait for its end. */
		print(1, "# call %d sleeps forever\n", shared->next);
		conclude("not ok", "");
	}
}

static void run_once(void)
{
	char error[TEXT_SIZE];

	memset(run, 0, sizeof(*run));
	shared->request.calls = ARRAY_SIZE(program);
	run->active = 1;
	run_program(&shared->init);
	run->active = 0;
	runs++;
	for (int i = 1; runs == 1 && i < ARRAY_SIZE(program); i++) {
		if (run->results[i].value < 0)
			print(1, "# call %d returned %s\n", i,
			      value_text(error, run->results[i].value));
	}
	if (test.must_complete && !*run->failure)
		format(run->failure, "%s", run->abandoned);
	if (*run->failure) {
		print(1, "# %s\n", run->failure);
		conclude("not ok", "");
	}
	check_taint();
	judged_runs += !*run->abandoned && (run->checked || !checks[0].call);
}

/* The window of a race and the number of an allocation differ from build to build. */
static void sweep(int index)
{
	struct call *call = &program[index];
	struct call recorded = *call;
	long duration = run->results[index].end - run->results[index].start;

	if (duration < 2L * recorded.delay)
		duration = 2L * recorded.delay;
	for (int i = 0; (call->race || call->kill) && i < DELAYS; i++) {
		call->delay = duration * i / DELAYS;
		run_once();
	}
	*call = recorded;
	for (int n = 1; recorded.fail_nth && n <= recorded.fail_nth + FURTHER_ALLOCATIONS; n++) {
		call->fail_nth = n;
		run_once();
	}
	*call = recorded;
}

static void run_round(void)
{
	for (int i = 0; i < REPEATS; i++)
		run_once();
	for (int i = 1; i < ARRAY_SIZE(program); i++)
		sweep(i);
	settle();
	check_taint();
}

static long read_term(const struct term *term)
{
	static char text[16 << 10];
	int fd = open(term->path, O_RDONLY);
	long size = sys(read, fd, text, sizeof(text) - 1);
	int column = *term->key == '$' ? term->key[1] - '0' : 0;
	const char *prefix = column ? "" : term->key;

	sys(close, fd);
	text[size < 0 ? 0 : size] = 0;
	for (const char *word = text; *word; word++) {
		const char *at = word, *key = prefix;
		u64 value = 0;

		for (; *key && *at == *key; at++)
			key++;
		if (*key || (word > text && word[-1] > ' '))
			continue;
		if (column && (*word <= ' ' || --column))
			continue;
		while (*at == ' ')
			at++;
		for (; *at >= '0' && *at <= '9'; at++)
			value = value * 10 + *at - '0';
		return value;
	}
	print(1, "# cannot read %s %s\n", term->path, term->key);
	test.blind_spot = "this kernel lacks a counter for the leak";
	return 0;
}

static long read_leak_counter(const struct leak_counter *counter)
{
	long sum = 0;

	for (const struct term *term = counter->terms; term->factor; term++)
		sum += term->factor * read_term(term);
	return sum;
}

static void check_leak(const struct leak_counter *counter)
{
	long before = read_leak_counter(counter);

	for (int round = 0; round < LEAK_ROUNDS; round++) {
		long after;

		run_round();
		after = read_leak_counter(counter);
		print(1, "# %s: %d -> %d\n", counter->name, (int)before, (int)after);
		if (after <= before)
			return;
		before = after;
	}
	conclude("not ok", "");
}

void start(u64 *stack)
{
	initialize(stack);
	run = (void *)sys(mmap, 0, sizeof(*run), PROT_READ | PROT_WRITE,
	                  MAP_SHARED | MAP_ANONYMOUS | MAP_LOCKED, -1);
	for (int i = 0; i < ARRAY_SIZE(program); i++)
		shared->request.races |= program[i].race > 0;
	print(1, "KTAP version 1\n1..1\n");
	if (status((long)run))
		conclude("ok", "cannot map shared memory");
	if (page_size != test.page_size)
		conclude("ok", "the program is for another page size");
	if (tainted())
		conclude("ok", "the kernel reported a bug before the test");
	scribble_memory(1);
	run_round();
	if (!judged_runs)
		conclude("ok", *run->abandoned ? run->abandoned : "no run reached a check");
	for (const struct leak_counter *counter = leak_counters; counter->name; counter++)
		check_leak(counter);
	conclude("ok", test.blind_spot);
}
