// SPDX-License-Identifier: Apache-2.0
/* The interface to the host. executor.c implements it with a hypercall, reproducer.c with tables.
 */
#pragma once

#include "protocol.h"

/* Hands a message to the host, which may replace its payload. */
static void exchange(struct message *message);
