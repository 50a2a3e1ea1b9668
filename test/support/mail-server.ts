// An SMTP server that keeps the mails that it gets.
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Signed } from '../../src/actors/transports/sign-certificates.ts';

/** Answers commands; those that are not in `refusals` succeed. A refusal is used once. With a certificate, it offers STARTTLS. */
export async function startMailServer(refusals: Map<string, string>, signed?: Signed) {
  const mails: { to: string[]; text: string; isSecure: boolean }[] = [];
  const greetings: string[] = [];
  function serve(socket: Socket): void {
    const isSecure = socket instanceof TLSSocket;
    let to: string[] = [];
    let text: string | null = null;
    const answer = (line: string) => void socket.write(`${line}\r\n`);
    function command(line: string): void {
      const [verb = ''] = line.split(' ');
      const refusal = refusals.get(verb);
      refusals.delete(verb);
      if (refusal !== undefined) return answer(refusal);
      if (verb === 'STARTTLS' && !signed) return answer('502 5.5.1 command not implemented');
      if (verb === 'EHLO') greetings.push(line);
      if (verb === 'RCPT') to.push(line.slice('RCPT TO:<'.length, -1));
      if (verb === 'DATA') text = '';
      const extensions = `250-mail.example.com\r\n${signed && !isSecure ? '250-STARTTLS\r\n' : ''}250 AUTH PLAIN`;
      answer({ EHLO: extensions, AUTH: '235 welcome', DATA: '354 go on', STARTTLS: '220 go on' }[verb] ?? '250 fine');
      if (verb !== 'STARTTLS') return;
      socket.removeAllListeners('data');
      serve(new TLSSocket(socket, { isServer: true, cert: signed?.certificate, key: signed?.key }));
    }
    socket.on('error', () => {});
    socket.on('data', (chunk) => {
      if (text === null) return String(chunk).split('\r\n').filter(Boolean).forEach(command);
      text += String(chunk);
      if (!text.endsWith('\r\n.\r\n')) return;
      mails.push({ to, text, isSecure });
      [to, text] = [[], null];
      answer('250 taken');
    });
    if (!isSecure) answer('220 mail.example.com');
  }
  const server = createServer(serve).unref();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    address: `127.0.0.1:${port}/?from=vedette@example.com`,
    port,
    mails,
    greetings,
    close: () => server.close(),
  };
}
