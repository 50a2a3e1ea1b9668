// The network, as the client needs it. node.ts and browser.ts implement it.

export interface HttpRequest {
  readonly url: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | undefined;
  readonly signal: AbortSignal | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly contentType: string;
  readonly body: Uint8Array;
}

/** The part of a browser's WebSocket that the client uses. The package `ws` has it, too. */
export interface Socket {
  binaryType: string;
  onopen: (() => void) | null;
  onerror: (() => void) | null;
  onclose: ((event: { readonly reason: string }) => void) | null;
  onmessage: ((event: { readonly data: string | ArrayBuffer }) => void) | null;
  send(text: string): void;
  close(): void;
}

export interface Platform {
  /** Rejects if there is no response. An ApiError is passed on as it is. */
  send(request: HttpRequest): Promise<HttpResponse>;
  openSocket(url: string, subprotocol: string, token: string | undefined): Socket;
}
