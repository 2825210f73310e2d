package io.tributary.common.page;

/** What a route gives. */
public sealed interface Reply permits PageServer.Answer, Download {}
