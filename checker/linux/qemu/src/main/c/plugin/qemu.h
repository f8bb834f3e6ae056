// SPDX-License-Identifier: Apache-2.0
/* The parts of QEMU's plugin interface and of GLib that the plugin calls. Debian ships no header
 * for it. */

/* QEMU 10.0 to 11.0 accept the first. 11.1 accepts only the second, in which no callback is given
 * the plugin's id. */
enum {
	INTERFACE_WITH_IDS = 4,
	INTERFACE_WITHOUT_IDS = 7
};
enum {
	NO_REGISTERS,
	READS_REGISTERS
};
enum {
	STORES = 2,
	LOADS_AND_STORES
};
enum {
	INLINE_ADD
};
enum {
	IF_EQUAL = 2,
	IF_GREATER = 6
};

struct array {
	u8 *data;
	unsigned int length;
};

struct register_descriptor {
	void *handle;
	const char *name;
};

struct counter {
	void *scoreboard;
	size_t offset;
};

struct machine {
	const char *architecture;
	int versions[2];
	_Bool whole_system;
	int cpus;
};

typedef void cpu_callback(unsigned int cpu, void *data);
typedef void memory_callback(unsigned int cpu, u32 access, u64 address, void *data);

struct array *g_byte_array_new(void);
struct array *g_byte_array_set_size(struct array *, unsigned int);
unsigned int g_array_get_element_size(struct array *);

struct array *qemu_plugin_get_registers(void);
void qemu_plugin_read_register(void *, struct array *);
void *qemu_plugin_scoreboard_new(size_t);
void *qemu_plugin_scoreboard_find(void *, unsigned int);
u64 qemu_plugin_tb_vaddr(void *);
size_t qemu_plugin_tb_n_insns(void *);
void *qemu_plugin_tb_get_insn(void *, size_t);
size_t qemu_plugin_insn_data(void *, void *, size_t);
void qemu_plugin_register_atexit_cb(u64, void (*)(void), void *);
/* The type of the callback depends on the interface, and the older one ignores the last argument.
 */
void qemu_plugin_register_vcpu_tb_trans_cb(u64, void *callback, void *);
void qemu_plugin_register_vcpu_insn_exec_cb(void *, cpu_callback, int, void *);
void qemu_plugin_register_vcpu_mem_cb(void *, memory_callback, int, int, void *);
_Bool qemu_plugin_mem_is_store(u32);
unsigned int qemu_plugin_mem_size_shift(u32);
void qemu_plugin_register_vcpu_tb_exec_cb(void *, cpu_callback, int, void *);
void qemu_plugin_register_vcpu_tb_exec_cond_cb(void *, cpu_callback, int, int, struct counter, u64,
                                               void *);
void qemu_plugin_register_vcpu_tb_exec_inline_per_vcpu(void *, int, struct counter, u64);
