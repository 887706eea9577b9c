#pragma once

/* Thaws the cgroups that this connection has frozen. */
void thaw_cgroups(void);
