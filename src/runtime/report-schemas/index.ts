export {
  PROVIDERS,
  type Proof,
  readSenderReport,
  type SenderReport,
  type SenderStatus,
  senderReportText,
} from './probe.ts';
