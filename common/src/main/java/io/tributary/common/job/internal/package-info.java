/** What both ends do with a job, and is no part of the API. */
package io.tributary.common.job.internal;
