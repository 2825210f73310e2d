/** What a study lead does on the live page: invite sites, start jobs, download and try models. */
package io.tributary.coordinator.workbench;
